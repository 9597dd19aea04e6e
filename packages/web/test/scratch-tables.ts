import type { Counters, Limit, Random, Refusals } from '@coterie/sdk';
import { defineEngine, type TablesOf } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';
import { tables, type Context } from '../dist/engine/tables.js';

/** The context of the engine's handlers, with real tables. The test sets the time and the limit, and runs the timers. */
export type Scratch = Omit<Context, 'now'> & {
  now: number;
  /** The engine's limit in bytes, of which the tables get their shares. */
  limit: number;
  /** The time at which each running timer is due. */
  readonly timers: Map<number, number>;
  /** The names of the reported limits. */
  readonly reported: string[];
};

function scratchOf({ sessions, hits, compact, cache, budgets, usage }: TablesOf<typeof tables>): Scratch {
  let [lastTimer, lastRandom] = [0, 0];
  const scratch: Scratch = {
    ...{ sessions, hits, compact, cache, budgets, usage },
    ...{ now: 10_000, limit: 2 ** 30, timers: new Map(), reported: [] },
    counters: { counter: () => ({ value: scratch.limit }) } as unknown as Counters,
    rng: { below: () => ++lastRandom } as unknown as Random,
    refusals: { report: ({ name }: Limit) => void scratch.reported.push(name) } as Refusals,
    after(ms) {
      scratch.timers.set(++lastTimer, scratch.now + ms);
      return lastTimer;
    },
    cancel: (timer) => scratch.timers.delete(timer),
  };
  return scratch;
}

const ROLLBACK = new Error('the test has passed');
let current: (scratch: Scratch) => void;
let outcome: unknown;

const engine = defineEngine({
  name: 'scratch',
  tables,
  handlerTimeout: Infinity,
  commands: {
    run(context): void {
      try {
        current(scratchOf(context));
        outcome = ROLLBACK;
      } catch (error) {
        outcome = error;
      }
      throw ROLLBACK;
    },
  },
});

/** Starts a node for the current suite. The result makes a test that runs in one command, which is then rolled back. */
export function scratchTables(): (test: (scratch: Scratch) => void) => () => Promise<void> {
  let run: () => Promise<unknown>;
  before(async () => {
    const c = cluster({ nodes: 1, plugins: [engine] });
    c.start();
    await c.settled();
    const client = c.use(engine, 1);
    run = () => client.run();
  });
  return (test) => async () => {
    [current, outcome] = [test, undefined];
    const refusal = await run().catch((error: unknown) => error);
    if (outcome !== ROLLBACK) throw outcome ?? refusal;
  };
}
