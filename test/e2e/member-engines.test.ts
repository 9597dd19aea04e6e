import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPorts } from '@coterie/test-support';
import {
  joining,
  type MemberProgram,
  MemberProject,
  onPorts,
} from '@coterie/test-support/members/member-program';

const EXAMPLES = `import { limiter } from '@acme/limiter';
import { presence } from '@acme/presence';
import { queue } from '@acme/queue';
`;
/** An engine in plain JavaScript. */
const TALLY = `import { defineEngine, table } from '@coterie/sdk/define';
export const tally = defineEngine({ name: 'tally', durable: false, tables: { sums: table() }, commands: { add: ({ sums }, n) => sums.set('', (sums.get('') ?? 0) + n).get('') } });
`;
/** Evaluates each line of the standard input, and prints its number and its result. */
const PROMPT = `console.log('joined');
let asked = 0;
for await (const line of (await import('node:readline')).createInterface(process.stdin))
  console.log('answer', ++asked, JSON.stringify(await eval(line)) ?? null);`;

describe('Members with engines from local modules', function () {
  this.timeout(180_000);
  let app: MemberProject;
  beforeEach(() => (app = new MemberProject()));
  afterEach(() => app.remove());

  it('run the limiter, the queue and the presence list, and continue when a replica is killed', async () => {
    const members = onPorts(await freeUdpPorts(3));
    const [one, two, three] = (await Promise.all(
      [1, 2, 3].map((node) =>
        replica(EXAMPLES, '[limiter, presence, queue]', { members, node, folder: `state-${node}` }),
      ),
    )) as [MemberProgram, MemberProgram, MemberProgram];
    const taken: unknown[] = [];
    for (const each of [one, two, three])
      taken.push(await ask(each, `member.use(limiter).take('a', 2, 600000)`));
    assert.deepEqual(taken, [true, true, false]);
    await ask(one, `member.use(presence).on('left', (name) => console.log(name, 'has left'))`);
    await ask(one, `member.use(presence).join('ann')`);
    await ask(three, `member.use(presence).join('cat')`);
    assert.deepEqual(await ask(three, 'member.use(presence).list()'), ['ann', 'cat']);
    await ask(two, `member.use(queue).on('ready', (id) => console.log('ready', id))`);
    assert.equal(await ask(two, `member.use(queue).add('wash')`), 1);
    assert.deepEqual(await ask(three, 'member.use(queue).take(1000)'), { id: 1, body: 'wash', receipt: 1 });

    three.child.kill('SIGKILL');
    await one.says(/^cat has left$/m);
    await two.says(/^ready 1$[^]*^ready 1$/m);
    assert.deepEqual(await ask(two, 'member.use(queue).take(600000)'), { id: 1, body: 'wash', receipt: 2 });
    assert.equal(await ask(one, `member.use(limiter).take('a', 3, 600000)`), false);
  });

  it('share one with a second process, which takes over with the state of the others', async () => {
    writeFileSync(join(app.folder, 'tally.mjs'), TALLY);
    const members = onPorts(await freeUdpPorts(3));
    const imports = `import { tally } from './tally.mjs';\n`;
    const [owner] = await Promise.all(
      [1, 2, 3].map((node) => replica(imports, `[new URL('tally.mjs', import.meta.url)]`, { members, node })),
    );
    const guest = await replica(imports, '[tally]', { members, node: 1 });
    assert.equal(await ask(owner!, 'member.use(tally).add(1)'), 1);
    assert.equal(await ask(guest, 'member.use(tally).add(10)'), 11);
    owner!.child.kill('SIGKILL');
    await owner!.ended();
    assert.equal(await ask(guest, 'member.use(tally).add(100)'), 111);
  });

  it('let the program end when its calls are done', async () => {
    writeFileSync(join(app.folder, 'tally.mjs'), TALLY);
    const start = joiningWith('[tally]', { members: onPorts(await freeUdpPorts(1)) });
    const program = app.start(
      `import { tally } from './tally.mjs';\n${start}console.log(await member.use(tally).add(2));`,
    );
    assert.equal(await program.ended(), 0, program.said);
    assert.match(program.said, /^2$/m);
  });

  it('refuse an engine whose module is the program, in place of running that twice', async () => {
    const start = joiningWith('[tally]', { members: onPorts(await freeUdpPorts(1)) });
    writeFileSync(join(app.folder, 'both.mjs'), `import { join } from '@coterie/member';\n${TALLY}${start}`);
    for (const program of [app.start(TALLY + start), app.start(`import './both.mjs';`)]) {
      assert.equal(await program.ended(), 1, program.said);
      assert.match(program.said, /export the engine from a module of its own/);
    }
  });

  it('move to the thread of the program only under a test runner, and only if no thread is chosen', async () => {
    const guard = `if (!globalThis.loader) throw new Error('no loader');\n`;
    writeFileSync(join(app.folder, 'tally.mjs'), guard + TALLY);
    const members = onPorts(await freeUdpPorts(1));
    const attempt = (more: object = {}): string =>
      `try { ${joiningWith('[tally]', { members, ...more })}
        console.log('outcome', await member.use(tally).add(2));
        await member.close();
      } catch (error) { console.log('outcome', error.code, error.message); }`;
    const program = app.start(`globalThis.loader = true;
      const { tally } = await import('./tally.mjs');
      ${attempt()} process.env.VITEST = 'true'; ${attempt({ thread: 'worker' })} ${attempt()}`);
    await program.says(/(^outcome[^]*){3}/m);
    assert.equal(await program.ended(), 0, program.said);
    assert.deepEqual(program.all(/^outcome (\w+)/gm), [
      'COTERIE_E_MEMBER_OPTIONS',
      'COTERIE_E_MEMBER_OPTIONS',
      '2',
    ]);
    assert.match(program.said, /no loader\n.*set thread: 'program'/);
    assert.match(program.said, /COTERIE_W_MEMBER_THREAD: .*no loader/);
  });

  async function replica(imports: string, engines: string, options: object): Promise<MemberProgram> {
    const program = app.start(imports + joiningWith(engines, options) + PROMPT);
    await program.says(/^joined$/m);
    return program;
  }
});

function joiningWith(engines: string, options: object): string {
  return joining(options).replace('join({', `join({ engines: ${engines},`);
}

async function ask(program: MemberProgram, expression: string): Promise<unknown> {
  const answer = new RegExp(`^answer ${program.all(/^answer (\d+)/gm).length + 1} (.*)\n`, 'm');
  program.child.stdin!.write(`${expression}\n`);
  await program.says(answer);
  return JSON.parse(answer.exec(program.said)![1]!);
}
