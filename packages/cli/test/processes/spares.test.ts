import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ROOT, temporaryFolder, until } from '@coterie/test-support';
import { build } from '../../dist/dev/build.js';
import { Spares, type NodeCommand } from '../../dist/dev/spares.js';

describe('the processes of a save under coterie dev --watch', function () {
  this.timeout(300_000);
  let folder: string;
  let spares: Spares;

  function write(path: string, content: string | object): void {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content));
  }

  beforeEach(() => {
    folder = realpathSync(temporaryFolder('coterie-spares-'));
    spares = new Spares();
  });

  afterEach(async () => {
    await spares.close();
    rmSync(folder, { recursive: true, force: true });
  });

  describe('a spare', () => {
    const commandOf = (...args: string[]): NodeCommand => ({
      program: join(folder, 'tool/main.js'),
      args,
      cwd: join(folder, 'project'),
      stdio: ['ignore', 'pipe', 'inherit'],
      modules: [join(folder, 'tool/library.js')],
    });

    function writeProject(version: number): void {
      rmSync(join(folder, 'project'), { recursive: true, force: true });
      write('project/package.json', { imports: { '#version': `./${version}.mjs` } });
      write(`project/${version}.mjs`, `export default ${version};`);
      write('project/engine.mjs', `export { default } from '#version';`);
    }

    async function outputOf(command: NodeCommand): Promise<{ pid: number | undefined; seen: unknown }> {
      const child = spares.start('tool', command);
      const [output] = await Promise.all([text(child.stdout!), once(child, 'exit')]);
      return { pid: child.pid, seen: JSON.parse(output) };
    }

    /** Returns the process id of a spare that is waiting. */
    async function prepared(): Promise<number> {
      spares.prepare();
      const spare = spares['spares'].get('tool')!;
      await until(
        () => spare.report.endsWith('\n'),
        () => 'the report of the spare',
        200_000,
      );
      return spare.child.pid!;
    }

    beforeEach(async () => {
      symlinkSync(
        join(ROOT, 'node_modules/@coterie'),
        join(mkdirSync(join(folder, 'node_modules'), { recursive: true })!, '@coterie'),
      );
      write('node_modules/library/index.js', 'module.exports = 1;');
      write('tool/package.json', { type: 'module' });
      write('tool/library.js', `export { default } from 'library';`);
      write(
        'tool/main.js',
        `import library from './library.js';
const { default: project } = await import(process.cwd() + '/engine.mjs');
const { argv, execArgv, env } = process;
console.log(JSON.stringify({ library, project, argv, execArgv, env }));`,
      );
      writeProject(1);
      await outputOf(commandOf());
    });

    it('runs the project as it is after the save, and sees what a fresh process sees', async () => {
      const pid = await prepared();
      writeProject(2);
      const [used, fresh] = [await outputOf(commandOf()), await outputOf(commandOf())];
      assert.equal(used.pid, pid);
      assert.deepEqual(used.seen, fresh.seen);
      assert.equal((used.seen as { project: number }).project, 2);
    });

    const changes: Record<string, () => NodeCommand | void> = {
      'an ES module that it has loaded changes': () => write('tool/library.js', 'export default 2;'),
      'a dependency changes': () => write('node_modules/library/index.js', 'module.exports = 2;'),
      'an installation hides a dependency': () =>
        write('tool/node_modules/library/index.js', 'module.exports = 2;'),
      'the command changes': () => commandOf('--other'),
    };
    for (const [what, change] of Object.entries(changes))
      it(`is not used if ${what}`, async () => {
        const pid = await prepared();
        assert.notEqual((await outputOf(change() ?? commandOf())).pid, pid);
      });
  });

  it('runs the compiler without npm, unless the script needs npm', async () => {
    const compiler = `#!/usr/bin/env node
require('fs').writeFileSync('ran', [process.env.npm_lifecycle_event === 'build', ...process.argv.slice(2)].join(' '));`;
    write('node_modules/typescript/package.json', {});
    write('node_modules/typescript/bin/tsc', compiler);
    mkdirSync(join(folder, 'node_modules/.bin'));
    writeFileSync(join(folder, 'node_modules/.bin/tsc'), compiler, { mode: 0o755 });
    for (const [scripts, expected] of [
      [{ build: 'tsc -b . test' }, 'false -b . test'],
      [{ build: 'tsc -b "a b"' }, 'true -b a b'],
      [{ build: 'tsc -b', prebuild: 'true' }, 'true -b'],
    ] as const) {
      write('package.json', { scripts });
      assert.ok(await build(folder, assert.fail, spares, new AbortController().signal));
      assert.equal(readFileSync(join(folder, 'ran'), 'utf8'), expected);
    }
  });
});
