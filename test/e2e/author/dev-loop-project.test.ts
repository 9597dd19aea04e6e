import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, until } from '@coterie/test-support';
import { ManualProject } from '@coterie/test-support/manual/manual-project';
import { MemberProgram, PATIENCE } from '@coterie/test-support/members/member-program';

const READY = /^(Ready in) /gm;

describe('coterie dev --watch, in an ordinary project', function () {
  this.timeout(400_000);
  let project: ManualProject;
  let dev: MemberProgram;

  function coterie(...args: readonly string[]): MemberProgram {
    const { COTERIE_RUN_DIR: _, ...env } = process.env;
    return new MemberProgram(
      spawn(process.execPath, [join(ROOT, 'bin/coterie.js'), ...args], { cwd: project.folder, env }),
    );
  }

  async function call(...args: readonly string[]): Promise<string> {
    const command = coterie('call', ...args);
    await command.ended();
    return command.said;
  }

  /** Saves a file, and waits for what the loop says to that. */
  async function save(file: string, text: string, answer = /^Ready in /m): Promise<void> {
    const from = dev.said.length;
    writeFileSync(project.path(file), text);
    await until(
      () => answer.test(dev.said.slice(from)),
      () => dev.said,
      PATIENCE,
    );
  }

  beforeEach(() => {
    project = new ManualProject();
    writeFileSync(project.path('package.json'), '{ "type": "module", "dependencies": { "coterie": "*" } }');
  });

  afterEach(async () => {
    dev.child.kill('SIGINT');
    await dev.ended();
    project.remove();
  });

  it("compiles and runs the manual's service, and keeps its data through edits and mistakes", async () => {
    symlinkSync(join(ROOT, 'node_modules/typescript'), project.path('node_modules/typescript'));
    const stock = readFileSync(project.path('src/stock.ts'), 'utf8');
    dev = coterie('dev', '--watch', '--nodes', '2');
    await dev.says(/^Ready in /m);
    await call('stock', 'restock', 'tea', '10');
    assert.equal(await call('stock', 'left', 'tea', '--node', '2'), '10\n');

    await save(
      'src/stock.ts',
      stock.replace('left < count', 'left < cont'),
      /stock\.ts.*TS\d+[^]*The build has failed/,
    );
    await save(
      'src/stock.ts',
      `${stock}throw new Error('spoilt');`,
      /stock\.js.*spoilt[^]*keep running the last build/,
    );
    assert.equal(await call('stock', 'left', 'tea'), '10\n');

    const twice =
      "  queries: {\n    twice: ({ items }, item: string) => (console.log('doubles'), 2 * items.get(item)!),\n";
    await save('src/stock.ts', stock.replace('  queries: {\n', twice));
    assert.equal(await call('stock', 'twice', 'tea'), '20\n');
    await dev.says(/node 1: doubles/);
    assert.equal(dev.all(READY).length, 2, 'the output of a build starts no further one');
  });

  it('runs JavaScript without a build, with settings and actions, but neither an old copy nor the program', async () => {
    for (const path of ['src', 'tsconfig.json']) rmSync(project.path(path), { recursive: true });
    mkdirSync(project.path("it's"));
    const imports = "import { defineEngine, table } from 'coterie';\n";
    const first = `${imports}export const bell = defineEngine({ name: 'bell', tables: { rung: table() }, commands: {} });`;
    const second = `${imports}export default defineEngine({
  name: 'bell', settings: { sound: 'ding' }, tables: { rung: table() },
  internal: { heard: ({ rung }, sound) => rung.set('last', sound) },
  actions: { strike: ({ call, settings }) => call('heard', settings.sound) },
  commands: { ring: ({ after }) => void after(0, 'strike') },
  queries: { last: ({ rung }) => rung.get('last') ?? 'nothing' },
});`;
    const program =
      "import { defineEngine, join } from 'coterie';\nthrow new Error('the program runs');\ndefineEngine({});";
    for (const [name, text] of Object.entries({ a: first, "it's/bell": second, program }))
      writeFileSync(project.path(`${name}.js`), text);
    dev = coterie('dev', '--watch', '--nodes', '1');
    await dev.says(/^Ready in /m);
    await call('bell', 'ring');
    await until(
      async () => (await call('bell', 'last')).includes('ding'),
      () => dev.said,
      PATIENCE,
    );
  });
});
