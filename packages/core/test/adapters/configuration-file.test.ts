import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logging } from '@coterie/platform';
import { RecordedLog } from '@coterie/test-support';
import { DaemonConfigurationFile } from '../../dist/adapters/configuration-file.js';
import type { CommandLine } from '../../dist/adapters/command-line.js';
import { type Executive, type PluginPlan } from '../../dist/index.js';
import { MemoryDatabase } from '@coterie/observe';
import { readConfiguration, type Reload } from '@coterie/config';

describe('the configuration file of a daemon', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-reload-'));
  after(() => rmSync(folder, { recursive: true }));

  it('is in force as it was read last, however long the names in it took before', async () => {
    const line = {
      config: join(folder, 'corosync.conf'),
      project: folder,
      node: '1',
    } as unknown as CommandLine;
    const plan = { found: [{ manifest: { name: 'sim', transports: ['sim'] } }] } as unknown as PluginPlan;
    const write = (token: number, name: string) =>
      writeFileSync(
        line.config,
        `totem {\nversion: 2\ntransport: sim\ncrypto_cipher: none\ncrypto_hash: none\ntoken: ${token}\n}\n` +
          `nodelist {\nnode {\nring0_addr: 10.0.0.1\nnodeid: 1\n${name}\n}\n}\n`,
      );
    write(1000, '');
    const { configuration, problems } = await readConfiguration(line, plan);
    assert.ok(configuration, JSON.stringify(problems));
    const log = new RecordedLog();
    const file = new DaemonConfigurationFile(line, plan, configuration, {
      logs: () => log,
      open: () => undefined,
    } as unknown as Logging);
    const tokens: number[] = [];
    file.attach({
      database: new MemoryDatabase((error) => assert.fail(String(error))),
      reload: ({ configuration: { totem } }: Reload) => tokens.push(totem.token),
    } as unknown as Executive);

    write(2000, 'name: localhost');
    const first = file.reload();
    write(3000, '');
    await Promise.all([first, file.reload()]);
    assert.equal(tokens.at(-1), 3000);
  });
});
