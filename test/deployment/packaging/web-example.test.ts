import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  freeTcpPort,
  freeUdpPorts,
  killAll,
  launch,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { KEY } from '@coterie/test-support/members/member-program';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { releaseTarball } from './release-tarball.js';

describe('The README of the example web', function () {
  this.timeout(600_000);
  const replicas: ChildProcess[] = [];
  let folder: string;
  let registry: LocalRegistry;

  before(async () => {
    folder = temporaryFolder('coterie-web-');
    registry = await new LocalRegistry(folder).start();
  });

  after(async () => {
    await killAll(replicas);
    registry.stop();
    rmSync(folder, { recursive: true });
  });

  it('installs it beside the latest libraries, and its replicas share a session and a cache', async () => {
    const [commands, program] = listingsOf('examples/web/README.md');
    const [cwd, log] = [join(folder, 'my-app'), join(folder, 'log')];
    await registry.type(
      folder,
      `mkdir my-app && cd my-app && npm init -y && npm install ${releaseTarball()}`,
    );
    await registry.type(ROOT, commands!.code.replaceAll('../my-app', cwd));
    writeFileSync(join(cwd, 'app.mjs'), program!.code);
    const MEMBERS = (await freeUdpPorts(2)).map((port) => `127.0.0.1:${port}`).join(' ');
    const ports = [await freeTcpPort(), await freeTcpPort()];
    for (const port of ports) {
      const env = { ...process.env, MEMBERS, KEY, SECRET: KEY, PORT: `${port}` };
      replicas.push(launch([process.execPath, 'app.mjs'], { cwd, env, log }));
    }
    const [one, two] = ports.map((port) => `http://127.0.0.1:${port}/`) as [string, string];
    for (const url of [one, two])
      await until(
        () =>
          fetch(url).then(
            ({ ok }) => ok,
            () => false,
          ),
        () => readFileSync(log, 'utf8'),
        60_000,
      );
    const first = await fetch(one);
    const { since } = (await first.json()) as { since: number };
    const second = await fetch(two, { headers: { cookie: first.headers.get('set-cookie')! } });
    assert.deepEqual(await second.json(), { visits: 2, since });
  });
});
