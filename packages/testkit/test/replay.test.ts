import assert from 'node:assert/strict';
import { Random } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { threadCpuMs } from '@coterie/sdk/internal';
import { cluster } from '@coterie/testkit';

const LIMIT_MS = 50;

/** `interfere` runs inside each transaction and query. Returns the outcomes of the calls, and the trace. */
async function history(interfere: (call: number) => void): Promise<{ outcomes: unknown[]; trace: string }> {
  const dice = defineEngine({
    name: 'dice',
    handlerTimeout: LIMIT_MS,
    inject: { prng: Random },
    tables: { rolls: table<number, number>() },
    commands: {
      roll({ rolls, prng }, call: number) {
        rolls.set(call, prng.below(1000));
        interfere(call);
        return rolls.get(call);
      },
    },
    queries: { read: ({ rolls }, call: number) => (interfere(call), [...rolls]) },
  });
  const c = cluster({ nodes: 3, plugins: [dice] });
  c.start();
  await c.settled();
  const client = c.use(dice);
  const outcome = (call: Promise<unknown>): Promise<unknown> => call.catch((error: Error) => error.message);
  const rolls = await Promise.all([0, 1, 2].map((call) => outcome(client.roll(call))));
  const reads = await Promise.all([3, 4].map((call) => outcome(client.read(call))));
  return { outcomes: [...rolls, ...reads], trace: c.trace.text() };
}

/** The first run of each of these calls gets no CPU for longer than the limit. */
function starving(...calls: number[]): (call: number) => void {
  const pending = new Set(calls);
  return (call) => {
    if (pending.delete(call)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4 * LIMIT_MS);
  };
}

function compute(cpuMs: number): void {
  for (const until = threadCpuMs() + cpuMs; threadCpuMs() < until;);
}

describe('a simulated cluster with transactions', function () {
  this.timeout(60_000);

  it('replays a seed exactly on a starved machine', async () => {
    assert.deepEqual(await history(starving(1, 4)), await history(() => undefined));
  });

  it('replays a seed exactly if a garbage collection strikes a transaction', async () => {
    let collections = 1;
    const collected = await history((call) => call === 1 && collections-- > 0 && compute(2 * LIMIT_MS));
    assert.deepEqual(collected, await history(() => undefined));
  });

  it('fails an endless loop and a slow transaction at the same place, starved or not', async () => {
    const endless = await history((call) => call === 1 && compute(Infinity));
    assert.match(String(endless.outcomes[1]), /stopped after 50 ms/);
    const starve = starving(0, 1);
    const slow = await history((call) => (starve(call), call === 1 && compute(1.1 * LIMIT_MS)));
    assert.deepEqual(slow, endless);
  });
});

describe('the wall clock of a simulated node', function () {
  this.timeout(60_000);

  it('can be set and stepped, and lasts over a restart', async () => {
    const c = cluster({ nodes: 2 });
    c.setClock(1, 5000);
    c.start();
    await c.settled();
    c.stepClock(1, -2000);
    c.restart(1);
    const errors = c.nodes.map(({ process }) => Math.round(process.wall() - c.wall));
    assert.deepEqual(errors, [3000, 0]);
  });
});
