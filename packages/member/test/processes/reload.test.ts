import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { joining, type MemberProgram, MemberProject } from '@coterie/test-support/members/member-program';
import { freePorts } from '../../dist/free-ports.js';

/** Prints its node id and readiness whenever they change. Each line of input is a key to write, and lists the table. */
const WORKER = `
import { createInterface } from 'node:readline';
let last;
setInterval(async () => {
  const now = \`is \${member.nodeId} \${(await member.health()).ready}\`;
  if (now !== last) console.log((last = now));
}, 100);
createInterface(process.stdin).on('line', async (key) => {
  const table = await (await CheckpointsClient.connect(member)).open('orders', { durable: false });
  await table.set(key, new Uint8Array(1));
  const keys = [];
  for await (const [each] of table) keys.push(each);
  console.log('has', keys.sort().join(' '));
});`;

describe('a reload', function () {
  this.timeout(180_000);
  let app: MemberProject;
  beforeEach(() => void (app = new MemberProject()));
  afterEach(() => app.remove());

  const places = async (count: number): Promise<string[]> =>
    (await freePorts(count)).map((port) => `127.0.0.1:${port}`);

  function ready(workers: readonly MemberProgram[], ids: string): Promise<void> {
    const found = (): string[] => workers.map((worker) => worker.all(/^is (.*)$/gm).at(-1) ?? '').sort();
    const wanted = ids.split(' ').map((id) => `${id} true`);
    return app.until(() => found().join() === wanted.join(), `the ready nodes ${ids}`);
  }

  async function write(worker: MemberProgram, key: string): Promise<string | undefined> {
    worker.child.stdin?.write(`${key}\n`);
    await worker.says(new RegExp(`^has .*${key}`, 'm'));
    return worker.all(/^has (.*)$/gm).at(-1);
  }

  /** Replaces a worker in the order of PM2. */
  async function replace(old: MemberProgram, code: string): Promise<MemberProgram> {
    const next = app.start(code);
    await ready([next], '1');
    old.child.kill('SIGINT');
    await old.ended();
    return next;
  }

  it('that starts each worker before it stops the old one keeps three members on one host', async () => {
    const code = joining({ members: await places(3) }) + WORKER;
    const workers = [1, 2, 3].map(() => app.start(code));
    await ready(workers, '1 2 3');
    await write(workers[0]!, 'a');
    for (const [i, old] of workers.entries()) {
      workers[i] = await replace(old, code);
      await ready(workers, '1 2 3');
    }
    assert.equal(await write(workers[2]!, 'b'), 'a b');
    for (const { said } of workers) assert.doesNotMatch(said, /COTERIE_W_STATE_LOST/);
  });

  for (const folder of [undefined, 'data'])
    it(`of a single member ${folder ? 'with' : 'without'} a folder says once that its tables in memory are lost`, async () => {
      const code = joining({ members: await places(1), folder }) + WORKER;
      const first = app.start(code);
      await write(first, 'a');
      const second = await replace(first, code);
      await second.says(/COTERIE_W_STATE_LOST/);
      assert.equal(await write(second, 'b'), 'b');
      assert.equal(second.all(/(COTERIE_W_STATE_LOST)/g).length, 1, second.said);
      assert.doesNotMatch(first.said, /COTERIE_W_STATE_LOST/);
    });

  for (const thread of ['worker', 'program'])
    it(`within a process warns only if the engine's code has changed, with the thread ${thread}`, async () => {
      const engine = `
        import { defineEngine } from '@coterie/sdk/define';
        import { step } from './step.mjs';
        export const tally = defineEngine({ name: 'tally', durable: false, tables: {}, commands: { add: () => step + 0 } });`;
      writeFileSync(join(app.folder, 'step.mjs'), 'export const step = 1;');
      writeFileSync(join(app.folder, 'tally.mjs'), engine);
      // A member's thread imports the modules anew, and the program's thread gets the definition itself.
      const [file, changed] =
        thread === 'worker'
          ? ['step.mjs', 'export const step = 2;']
          : ['tally.mjs', engine.replace('+ 0', '+ 1')];
      const options = JSON.stringify({ cluster: 'hot', key: false, members: await places(1), thread });
      const program = app.start(`
        import { writeFileSync } from 'node:fs';
        for (const round of [1, 2, 3]) {
          if (round === 3) writeFileSync('${file}', ${JSON.stringify(changed)});
          const { tally } = await import(\`./tally.mjs?\${round}\`);
          const log = (_, line) => line.includes('COTERIE_W_MEMBER_CODE') && console.log('round', round, 'warns');
          const member = await join({ ...${options}, engines: [tally], log });
          console.log('round', round, await member.use(tally).add());
        }`);
      await program.says(/^round 3 \d/m);
      assert.deepEqual(program.all(/^round (.*)$/gm), ['1 1', '2 1', '3 warns', '3 1']);
    });
});
