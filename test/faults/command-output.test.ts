import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describeWith, program, root, ROOT, SmallDisk } from '@coterie/test-support';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { put: ({ rows }, key, value) => void rows.set(key, value) },
});`;
const PROGRAMS = {
  coterie: 'packages/cli/bin/coterie.js',
  coteried: 'packages/core/bin/coteried.js',
  'create-coterie': 'packages/create-coterie/bin/create-coterie.js',
};
const INCOMPLETE =
  'COTERIE_E_USAGE: cannot write the standard output, which is incomplete: no space left on device\n';
const ONE_ERROR = /^COTERIE_E_\w+: .*no space left on device.*\n$/i;
const PAGE_BYTES = 4096;

describeWith([root, program('setpriv')], 'commands on a full disk', function () {
  this.timeout(5 * PATIENCE_MS);
  const shared = Deployment.shared('daemon', SOURCE, { size: 1 });
  let deployment: Deployment;
  let disk: SmallDisk;

  /** Runs a command in the folder of the disk. @param output the file that its standard output is redirected to */
  async function run(line: string, output = '/dev/null'): Promise<[code: unknown, errors: string]> {
    const [name, ...args] = line.split(' ');
    const file = openSync(output, 'w');
    const child = spawn(process.execPath, [join(ROOT, PROGRAMS[name as keyof typeof PROGRAMS]), ...args], {
      cwd: disk.folder,
      env: { ...process.env, COTERIE_RUN_DIR: deployment.runDir(1) },
      stdio: ['ignore', file, 'pipe'],
      timeout: PATIENCE_MS,
      killSignal: 'SIGKILL',
    });
    closeSync(file);
    const [errors, [code]] = await Promise.all([text(child.stderr!), once(child, 'close')]);
    return [code, errors];
  }

  before(() =>
    shared(async (started) => {
      deployment = started;
      await deployment.client(1).call('put', 1, 'x'.repeat(3 * PAGE_BYTES));
    }),
  );
  beforeEach(() => void (disk = new SmallDisk()));
  afterEach(() => disk.remove());

  for (const line of [
    `coterie export ${NAME} rows`,
    'coterie backup -',
    'coterie status --json',
    'coterie logs --follow',
    'coterie --help',
    'coteried --version',
    'create-coterie --help',
  ])
    it(`ends "${line}" with one error`, async () => {
      disk.fill();
      assert.deepEqual(await run(line, join(disk.folder, 'output')), [1, INCOMPLETE]);
    });

  it('notices that only a part of the last write has fitted, and nothing if all has', async () => {
    const [output, spare] = [join(disk.folder, 'output'), join(disk.folder, 'spare')];
    writeFileSync(spare, 'x');
    disk.fill();
    rmSync(spare);
    assert.deepEqual(await run(`coterie export ${NAME} rows`, output), [1, INCOMPLETE]);
    assert.equal(readFileSync(output).length, PAGE_BYTES);
    disk.clear();
    assert.deepEqual(await run(`coterie export ${NAME} rows`, output), [0, 'Exported 1 row.\n']);
    assert.equal((JSON.parse(readFileSync(output, 'utf8')) as { row: string }).row.length, 3 * PAGE_BYTES);
  });

  for (const line of [
    `coterie export ${NAME} rows file`,
    'coterie backup file',
    'coterie report file',
    'coterie keygen file',
    'coterie generate engine shop --yes',
    'create-coterie engine shop --yes',
  ])
    it(`ends "${line}" with one error, and leaves no file`, async () => {
      disk.fill();
      const [code, errors] = await run(line);
      assert.match(errors, ONE_ERROR);
      const entries = readdirSync(disk.folder, { recursive: true, withFileTypes: true });
      assert.deepEqual(
        [code, entries.flatMap((entry) => (entry.isFile() ? entry.name : []))],
        [1, ['ballast']],
      );
    });

  it('keeps the package.json that "coterie generate manifest" cannot update', async () => {
    const json = JSON.stringify({
      name: 'app',
      type: 'module',
      description: 'x'.repeat(PAGE_BYTES - 100),
      coterie: { entry: './dist/plugin.js' },
    });
    writeFileSync(join(disk.folder, 'package.json'), json);
    mkdirSync(join(disk.folder, 'dist'));
    const entry = `export * from '${join(deployment.engineFolder(1), 'plugin.js')}';`;
    writeFileSync(join(disk.folder, 'dist/plugin.js'), entry);
    disk.fill();
    const [code, errors] = await run('coterie generate manifest');
    assert.match(errors, ONE_ERROR);
    assert.deepEqual([code, readFileSync(join(disk.folder, 'package.json'), 'utf8')], [1, json]);
    assert.deepEqual(readdirSync(disk.folder), ['ballast', 'dist', 'package.json']);
  });
});
