import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, freeUdpPorts, program, ROOT, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { joining, MemberProject, onPorts } from '@coterie/test-support/members/member-program';

const SOURCE = `
import { threadId } from 'node:worker_threads';
import { defineEngine, table } from '@coterie/sdk/define';
const where = () => ['old', process.pid + '/' + threadId];
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  internal: { put: ({ rows }, key, value) => void rows.set(key, value) },
  actions: { note: ({ call }, key) => call('put', key, where()) },
  commands: { command: where, act: ({ after }, key) => after(0, 'note', key) },
  queryTimeout: { report: 30_000, long: 30_000 },
  queries: { report() { for (const end = Date.now() + 1500; Date.now() < end; ); return where(); }, query: where, long: where, get: ({ rows }, key) => rows.get(key) },
});`;

type Where = [version: string, thread: string];

for (const host of rotate(3, HOSTS))
  describeWith([program('setpriv')], `${host}s between an installation and their restart`, function () {
    this.timeout(5 * PATIENCE_MS);

    it('run the old code everywhere, in its usual threads and processes', () =>
      Deployment.of(host, SOURCE, { size: 1 }, async (deployment) => {
        const client = deployment.client(1);
        writeFileSync(join(deployment.engineFolder(1), 'plugin.js'), SOURCE.replace("'old'", "'new'"));
        const inRing = (await client.call('command')) as Where;
        const query = (await client.call('query')) as Where;
        await client.call('act', 1);
        await deployment.until(async () => (await client.call('get', 1)) !== undefined, 'the action');
        const attempt = (await client.call('get', 1)) as Where;
        rmSync(deployment.engineFolder(1), { recursive: true });
        const report = (await client.call('report')) as Where;
        assert.deepEqual([inRing[0], query[0], attempt[0], report[0]], ['old', 'old', 'old', 'old']);
        assert.equal(new Set([inRing[1], query[1], report[1]]).size, 3);
        assert.ok(!attempt[1].startsWith(`${deployment.process(1).pid}/`));
        await deployment.status(1, /All is well\./);
      }));

    it('try again if another thread could not load the engine', async () => {
      const source = `import { existsSync } from 'node:fs';
        if (existsSync(new URL('broken', import.meta.url))) throw new Error('not now');${SOURCE}`;
      await Deployment.of(host, source, { size: 1 }, async (deployment) => {
        const file = join(deployment.engineFolder(1), 'broken');
        writeFileSync(file, '');
        await deployment.client(1).call('long');
        await deployment.status(1, /cannot load them: not now/);
        renameSync(file, `${file}.gone`);
        await deployment.status(1, /All is well\./);
      });
    });
  });

describe("a member's program", function () {
  this.timeout(3 * PATIENCE_MS);
  let app: MemberProject;
  beforeEach(() => void (app = new MemberProject()));
  afterEach(() => app.remove());

  /** Runs a program that prints what a long query and an action return. Both load the engine only when called. */
  async function run(engine: string, beforeCalls: string, ...flags: string[]): Promise<string[]> {
    writeFileSync(join(app.folder, 'engine.mjs'), engine);
    const start = joining({ members: onPorts(await freeUdpPorts(1)), node: 1 }).replace(
      '{',
      '{engines: [plugin],',
    );
    const code = `import { rmSync, writeFileSync } from 'node:fs';
      import { plugin } from './engine.mjs';
      ${start}
      const client = member.use(plugin);
      await client.command();
      ${beforeCalls}
      await client.act(1);
      console.log('got', (await client.long())[0]);
      for await (const row of client.get.watch(1)) if (row) console.log('got', row[0], row[1].startsWith(process.pid) ? 'here' : 'apart');`;
    const started = app.start(code, (node, file) =>
      flags[0]?.startsWith('NODE_OPTIONS=') ? ['env', ...flags, node!, file!] : [node!, ...flags, file!],
    );
    await started.says(/^got \S+ \w+$/m);
    return started.all(/^got (.*)$/gm);
  }

  it('keeps the modules that its engine imports', async () => {
    const helper = join(app.folder, 'helper.mjs');
    writeFileSync(helper, "export default 'old';");
    const engine = `import version from './helper.mjs';${SOURCE.replace("'old'", 'version')}`;
    assert.deepEqual(await run(engine, `writeFileSync('helper.mjs', "export default 'new';");`), [
      'old',
      'old apart',
    ]);
    assert.match(readFileSync(helper, 'utf8'), /new/);
  });

  it('keeps a CommonJS engine, and the SDK that it requires', async () => {
    const engine = join(app.folder, 'engine');
    for (const name of ['sdk', 'define', 'contract'])
      for (const part of ['package.json', 'dist'])
        cpSync(join(ROOT, 'packages', name, part), join(engine, 'node_modules/@coterie', name, part), {
          recursive: true,
          preserveTimestamps: true,
        });
    const source = SOURCE.replaceAll(/import (.*) from (.*);/g, 'const $1 = require($2);');
    writeFileSync(join(engine, 'index.cjs'), source.replace('export const ', 'exports.'));
    const got = await run(
      "export { plugin } from './engine/index.cjs';",
      "rmSync('engine', { recursive: true });",
    );
    assert.deepEqual(got, ['old', 'old apart']);
  });

  it('gives a module that its engine imports later the same SDK', async () => {
    writeFileSync(join(app.folder, 'later.mjs'), "export { table } from '@coterie/sdk/define';");
    const engine = SOURCE.replace(
      "({ call }, key) => call('put', key, where())",
      "async ({ call }, key) => call('put', key, [(await import('./later.mjs')).table === table, where()[1]])",
    );
    assert.deepEqual(await run(engine, ''), ['old', 'true apart']);
  });

  it('keeps a module that is replaced while a thread imports the engine', async () => {
    writeFileSync(join(app.folder, 'helper.mjs'), "export default 'old';");
    const engine = `import { existsSync, renameSync } from 'node:fs';
      import { isMainThread } from 'node:worker_threads';
      if (!isMainThread && existsSync('next.mjs')) renameSync('next.mjs', 'helper.mjs');
      const { default: version } = await import('./helper.mjs');${SOURCE.replace("'old'", 'version')}`;
    assert.deepEqual(await run(engine, `writeFileSync('next.mjs', "export default 'new';");`), [
      'old',
      'old apart',
    ]);
  });

  it('takes no file that a string names for code', async () => {
    const data = join(app.folder, 'x.csv');
    writeFileSync(data, '1');
    const engine = `export const sql = "select * from '${data}'";${SOURCE}`;
    assert.deepEqual(await run(engine, "writeFileSync('x.csv', '2');"), ['old', 'old apart']);
  });

  it('has its actions run with --env-file, after it has changed its directory', async () => {
    writeFileSync(join(app.folder, '.env'), 'VERSION=set');
    mkdirSync(join(app.folder, 'elsewhere'));
    const engine = SOURCE.replace("'old'", 'process.env.VERSION');
    assert.deepEqual(await run(engine, "process.chdir('elsewhere');", '--env-file=.env'), [
      'set',
      'set apart',
    ]);
  });

  for (const flags of [
    ['--import', './setup.cjs'],
    ['--import=setup', '--max-old-space-size=500'],
    ['-r', './setup.cjs'],
    ['NODE_OPTIONS=--import ./setup.cjs'],
    ['NODE_OPTIONS=--require "./setup.cjs" --use-openssl-ca --max-old-space-size=500'],
  ])
    it(`has its new threads and processes run with ${flags.join(' ')}, after it has changed its directory`, async () => {
      const [setup, elsewhere] = ["globalThis.version = 'preloaded';", join(app.folder, 'elsewhere')];
      writeFileSync(join(app.folder, 'setup.cjs'), setup);
      // A package may refer to itself by its name.
      writeFileSync(
        join(app.folder, 'package.json'),
        JSON.stringify({ name: 'setup', exports: './setup.cjs' }),
      );
      mkdirSync(elsewhere);
      writeFileSync(join(elsewhere, 'package.json'), '{}');
      const engine = SOURCE.replace("'old'", 'globalThis.version');
      const calls = `process.chdir('elsewhere');
        console.log('got', (await client.long())[1] === (await client.command())[1] ? 'inRing' : 'inThread');`;
      assert.deepEqual(await run(engine, calls, ...flags), ['inThread', 'preloaded', 'preloaded apart']);
    });

  it('has its actions run without the harmful flags of NODE_OPTIONS, and with its preloads', async () => {
    writeFileSync(join(app.folder, 'my agent.cjs'), "globalThis.agent = 'agent';");
    const engine = SOURCE.replace("'old'", "`${globalThis.agent},${process.title === 'shop'}`");
    const options = 'NODE_OPTIONS=--title shop --require "./my agent.cjs"';
    assert.deepEqual(await run(engine, '', options), ['agent,true', 'agent,false apart']);
  });

  const permission = process.allowedNodeEnvironmentFlags.has('--permission')
    ? '--permission'
    : '--experimental-permission';
  const allowed = [permission, '--allow-fs-read=*', '--allow-fs-write=*', '--allow-worker', '--allow-addons'];

  it('has its actions run under --permission without child processes', async () =>
    assert.deepEqual(await run(SOURCE, '', ...allowed), ['old', 'old here']));

  it('has its actions run within its permissions in a child process', async () => {
    const engine = SOURCE.replace("'old'", "process.permission?.has('wasi')");
    assert.deepEqual(await run(engine, '', ...allowed, '--allow-child-process'), ['false', 'false apart']);
  });
});
