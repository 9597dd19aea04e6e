import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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
  const schema = { type: 'object', properties: { user: { type: 'string', 'x-account': 'user' } } };
  const plan = {
    found: [{ manifest: { name: 'sim', transports: ['sim'] }, schema }],
  } as unknown as PluginPlan;
  let line: CommandLine;
  let file: DaemonConfigurationFile;
  let reloads: Reload['configuration'][];

  const textOf = (token: number, name = '', more = ''): string =>
    `totem {\nversion: 2\ntransport: sim\ncrypto_cipher: none\ncrypto_hash: none\ntoken: ${token}\n}\n` +
    `nodelist {\nnode {\nring0_addr: 10.0.0.1\nnodeid: 1\n${name}\n}\n}\n${more}`;
  const write = (...args: Parameters<typeof textOf>): void => writeFileSync(line.config, textOf(...args));

  beforeEach(async () => {
    const project = mkdtempSync(join(tmpdir(), 'coterie-reload-'));
    line = { config: join(project, 'corosync.conf'), project, node: '1' } as unknown as CommandLine;
    write(1000, '', 'known {\npassword: shown\n}\n');
    const { configuration, problems } = await readConfiguration(line, plan);
    assert.ok(configuration, JSON.stringify(problems));
    const log = new RecordedLog();
    file = new DaemonConfigurationFile(line, plan, configuration, {
      logs: () => log,
      open: () => undefined,
    } as unknown as Logging);
    reloads = [];
    file.attach({
      database: new MemoryDatabase((error) => assert.fail(String(error))),
      reload: ({ configuration }: Reload) => reloads.push(configuration),
      validate: () => [],
    } as unknown as Executive);
  });
  afterEach(() => rmSync(line.project, { recursive: true }));

  it('is in force as it was read last, however long the names in it took before', async () => {
    write(2000, 'name: localhost');
    const first = file.reload();
    write(3000);
    await Promise.all([first, file.reload()]);
    assert.equal(reloads.at(-1)?.totem.token, 3000);
  });

  it('can be checked before the node has started', async () => {
    const { configuration } = await readConfiguration(line, plan);
    const early = new DaemonConfigurationFile(line, plan, configuration!, { logs: String } as never);
    assert.deepEqual((await early.check()).errors, []);
  });

  it('is reloaded in spite of a problem with which a daemon would start', async () => {
    write(1000, '', 'sim {\nuser: no-such-user\n}\n');
    const { warnings, errors } = await file.reload();
    assert.deepEqual([errors, reloads.length], [[], 1]);
    assert.match(warnings.join(), /has no user "no-such-user"/);
  });

  it('gives way to a text that is checked in its place', async () => {
    assert.deepEqual((await file.check()).errors, []);
    assert.match((await file.check(undefined, 'totem {')).errors.join(), /closing brace/);
  });

  it('keeps a new section out of the database if a plugin that does not run yet has secrets in it', async () => {
    const plugins = { pg: true, shop: false, known: true };
    const dependencies = Object.fromEntries(Object.keys(plugins).map((name) => [name, '*']));
    writeFileSync(join(line.project, 'package.json'), JSON.stringify({ dependencies }));
    for (const [name, isSecret] of Object.entries(plugins)) {
      const folder = join(line.project, 'node_modules', name);
      const [entry, config, sdk] = ['./plugin.js', './schema.json', '^0.1.0'];
      const files = {
        'package.json': { name, coterie: { manifest: 1, kind: 'service', name, entry, config, sdk } },
        [config]: { type: 'object', properties: { password: { type: 'string', 'x-secret': isSecret } } },
        [entry]: 0,
      };
      mkdirSync(folder, { recursive: true });
      for (const [path, json] of Object.entries(files))
        writeFileSync(join(folder, path), JSON.stringify(json));
    }
    write(1000, '', ['pg', 'shop', 'known', 'other'].map((name) => `${name} {\npassword: a\n}\n`).join(''));
    await file.reload();
    assert.deepEqual([...reloads[0]!.keys.keys()].filter((key) => key.endsWith('.password')).sort(), [
      'known.password',
      'other.password',
      'shop.password',
    ]);
  });
});
