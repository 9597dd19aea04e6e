import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeTcpPort, temporaryFolder, until } from '@coterie/test-support';
import { HttpFrontEnd } from '../../dist/daemon/front-end.js';

const nothing = (): void => undefined;

describe('The HTTP front end of a daemon that runs only the engine shop', function () {
  this.timeout(120_000);

  for (const [engines, served] of Object.entries({ 'shop, shpo': 'shop', shpo: 'no engine' }))
    it(`logs that it serves ${served} if the setting "engines" is ${engines}`, async () => {
      const folder = temporaryFolder('coterie-front-end-');
      const listen = `127.0.0.1:${await freeTcpPort()}`;
      const section = { engines, listen, token_file: join(folder, 'tokens') };
      writeFileSync(section.token_file, 'token-of-the-test-daemon-1', { mode: 0o600 });
      const log: string[] = [];
      const write = (line: string): number => log.push(line);
      const get = (key: string): object | undefined => (key.includes('.shop.') ? { value: 2000 } : undefined);
      const frontEnd = new HttpFrontEnd(
        { present: true, section, onReload: nothing } as never,
        { get, set: nothing, delete: nothing } as never,
        { timer: () => ({ start: nothing, stop: nothing }) } as never,
        { info: write, warn: write } as never,
        { path: join(folder, 'socket') } as never,
        { report: nothing },
      );
      try {
        await frontEnd.start();
        await until(
          () => log.length > 1,
          () => log.join('\n'),
          60_000,
        );
        assert.deepEqual(log, [
          'COTERIE_W_HTTP_START: the daemon runs no engine shpo',
          `serves ${served} at http://${listen}/`,
        ]);
      } finally {
        await frontEnd.stop();
        rmSync(folder, { recursive: true });
      }
    });
});
