import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, until } from '@coterie/test-support';
import { MemberProgram, PATIENCE } from '@coterie/test-support/members/member-program';
import { Workshop } from '@coterie/test-support/projects/workshop';

const COTERIE = join(ROOT, 'packages/cli/bin/coterie.js');
const COMMANDS = '  commands: {\n';

describe('coterie dev --watch, in the folder of a generated engine', function () {
  this.timeout(180_000);
  let workshop: Workshop;
  let folder: string;
  let original: string;
  let dev: MemberProgram;

  before(async () => {
    workshop = new Workshop();
    folder = workshop.generate('engine', 'limiter');
    original = readFileSync(join(folder, 'src/engine.ts'), 'utf8');
    dev = coterie('dev', '--watch', '--nodes', '2');
    await dev.says(/^Ready in /m);
  });

  after(async () => {
    dev.child.kill('SIGINT');
    await dev.ended();
    workshop.remove();
  });

  it('runs the engine on each node, which coterie call reaches', async () => {
    const answers: string[] = [];
    for (const node of ['1', '2', '1'])
      answers.push(await call('limiter', 'take', 'ann', '2', '600000', '--node', node));
    assert.deepEqual(answers, ['true\n', 'true\n', 'false\n']);
  });

  it('lets coterie call explain wrong names and arguments', async () => {
    const mistakes: [string[], RegExp][] = [
      [['limitr', 'take'], /^COTERIE_E_USAGE: the daemon has no engine "limitr": it has .*limiter/],
      [['limiter', 'tak'], /^COTERIE_E_USAGE: limiter has no method "tak": it has take, migrate$/m],
      [['limiter'], /^COTERIE_E_USAGE: limiter needs a method: it has take, migrate$/m],
      [['cpg', 'join'], /^COTERIE_E_USAGE: cpg was not made by defineEngine/],
      [
        ['limiter', 'take', 'ann', 'many', '5'],
        /^COTERIE_E_CALL_INVALID: limiter.take: argument 2: must be integer/,
      ],
      [['limiter', 'take', 'ann'], /^COTERIE_E_USAGE: limiter take takes 3 arguments, not 1/],
    ];
    for (const [args, message] of mistakes) {
      const command = coterie('call', ...args);
      assert.equal(await command.ended(), 1, command.said);
      assert.match(command.said, message);
    }
  });

  it('shows a compile error, and keeps the last build running', async () => {
    await save(
      original.replace('used < limit', 'used < limitt'),
      /engine\.ts.*TS\d+.*limitt[^]*The build has failed/,
    );
    assert.equal(await call('limiter', 'take', 'ann', '2', '600000'), 'false\n');
  });

  it('shows why the nodes do not start, and survives that', async () => {
    const source = `${original}if (process.argv.includes('--node')) throw new Error('spoilt');\n`;
    await save(source, /node \d: .*spoilt \(.*src\/engine\.ts:\d+[^]*does not start/);
  });

  it('restarts the nodes with a new method, and shows what the engine prints', async () => {
    const methods = `    echo(_, ...values: unknown[]) {
      console.log('echo runs');
      return new Map([['values', values]]);
    },
    fail() {
      throw new Error('out of tea');
    },\n`;
    await save(original.replace(COMMANDS, COMMANDS + methods), /^Ready in /m);
    const values = ['7', '"7"', '-1', 'seven', '{"a":null}'];
    assert.deepEqual(JSON.parse(await call('limiter', 'echo', ...values, '--node', '2', '--json')), {
      result: [['values', [7, '7', -1, 'seven', { a: null }]]],
    });
    await dev.says(/node 2: echo runs/);
    const failing = coterie('call', 'limiter', 'fail');
    assert.equal(await failing.ended(), 1);
    assert.match(failing.said, /^COTERIE_E_CALL_FAILED: .*out of tea/);
  });

  it('leaves no daemon behind after Ctrl-C', async () => {
    const daemons = dev.all(/processes ([\d, ]+)\./g).flatMap((list) => list.split(', ').map(Number));
    dev.child.kill('SIGINT');
    assert.equal(await dev.ended(), 0, dev.said);
    for (const pid of daemons) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  });

  function coterie(...args: readonly string[]): MemberProgram {
    const { COTERIE_RUN_DIR: _, ...env } = process.env;
    return new MemberProgram(spawn(process.execPath, [COTERIE, ...args], { cwd: folder, env }));
  }

  async function call(...args: readonly string[]): Promise<string> {
    const command = coterie('call', ...args);
    assert.equal(await command.ended(), 0, command.said);
    return command.said;
  }

  async function save(source: string, expected: RegExp): Promise<void> {
    const seen = dev.said.length;
    writeFileSync(join(folder, 'src/engine.ts'), source);
    await until(
      () => expected.test(dev.said.slice(seen)),
      () => `${expected} in:\n${dev.said}`,
      PATIENCE,
    );
  }
});
