import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const counter = defineEngine({
  name: 'counter',
  durable: true,
  tables: { sums: table<number>() },
  commands: { add: ({ sums }) => sums.set('all', (sums.get('all') ?? 0) + 1).get('all')! },
  queries: { sum: ({ sums }) => sums.get('all') },
});

/** A client never holds a command with this timeout, so it shows the behaviour without group commit. */
const PLAIN = 999;
const GATHERING = 30_000;

interface Program {
  add(): Promise<void>;
  sleep(milliseconds: number): Promise<void>;
  random(): number;
  now(): number;
}

/** Returns the duration of each command, in virtual time. */
async function durationsOf(
  timeout: number,
  diskMs: number,
  load: (program: Program) => Promise<unknown>,
): Promise<number[]> {
  const c = await started([counter]);
  for (const id of c.ids) c.disk(id).latency = diskMs;
  const client = c.use(counter, 1, { timeout });
  const random = c.random.fork();
  const durations: number[] = [];
  let calls = 0;
  const state = { isDone: false };
  const work = load({
    async add() {
      const [start, number] = [c.now, ++calls];
      assert.equal(await client.add(), number);
      durations.push(c.now - start);
    },
    sleep: (milliseconds) => new Promise((resolve) => c.schedule.after(milliseconds, resolve)),
    random: () => random.next(),
    now: () => c.now,
  }).finally(() => (state.isDone = true));
  // In a longer run, promises would continue only every 10 ms.
  while (!state.isDone) await c.run(0.25);
  await work;
  assert.equal(await c.use(counter, 2).sum(), calls);
  return durations;
}

describe('Group commit in a simulated cluster', function () {
  this.timeout(300_000);

  it('completes more commands of callers in a loop, each once and in order', async () => {
    const load = ({ add, sleep, random, now }: Program): Promise<unknown> => {
      const end = now() + 1500;
      const caller = async (): Promise<void> => {
        await sleep(20 * random());
        while (now() < end) await add().then(() => sleep(2 * random()));
      };
      return Promise.all(Array.from({ length: 16 }, caller));
    };
    const [plain, gathered] = [await durationsOf(PLAIN, 10, load), await durationsOf(GATHERING, 10, load)];
    assert.ok(gathered.length > 1.1 * plain.length, `${gathered.length} and ${plain.length}`);
  });

  for (const [perSecond, diskMs] of [
    [150, 0],
    [150, 60],
    [1000, 0],
    [1000, 10],
  ] as const)
    it(`changes no latency at ${perSecond} independent commands a second, on disks that take ${diskMs} ms more`, async () => {
      const load = async ({ add, sleep, random }: Program): Promise<unknown> => {
        const calls = [];
        while (calls.length < 150 + perSecond) {
          calls.push(add());
          await sleep((-1000 * Math.log(1 - random())) / perSecond);
        }
        return Promise.all(calls);
      };
      assert.deepEqual(await durationsOf(GATHERING, diskMs, load), await durationsOf(PLAIN, diskMs, load));
    });
});
