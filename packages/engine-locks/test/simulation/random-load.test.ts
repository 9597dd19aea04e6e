import assert from 'node:assert/strict';
import { ROOT } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { loadIn, type Plan } from './random-load.js';

const SEEDS = 8;
/** The two releases see different packets being lost, so their figures differ by chance too. */
const TOLERANCE = 1.25;

function quantile(figures: readonly number[], share: number): number {
  return figures.toSorted((a, b) => a - b)[Math.floor(figures.length * share)]!;
}

async function measure(
  checkout: string,
  plan: Omit<Plan, 'seed'>,
): Promise<Record<'p99' | 'failover' | 'lost' | 'packets', number>> {
  const run = await loadIn(checkout);
  const [waits, failovers, packets]: [number[], number[], number[]] = [[], [], []];
  let lost = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const outcome = await run({ ...plan, seed });
    waits.push(...outcome.waits);
    failovers.push(outcome.failover);
    packets.push(outcome.packetsPerRequest);
    lost += outcome.lost;
  }
  return {
    p99: quantile(waits, 0.99),
    failover: quantile(failovers, 0.5),
    lost,
    packets: quantile(packets, 0.5),
  };
}

describe('members whose requests arrive at random times', function () {
  this.timeout(900_000);
  const current = process.env['SCENARIO_PROJECT'] ?? ROOT;

  it('send fewer than 20 packets per request on a fast network, because they hold the idle token', async () => {
    const { packets } = await measure(current, { nodes: 3, roundTripMs: 0.2, loss: 0 });
    assert.ok(packets < 20, `${packets} packets`);
  });

  // Five nodes cannot carry this load with both a round trip of 20 ms and 10 % loss, in either release.
  for (const [nodes, roundTripMs, loss] of [
    [3, 1, 0.01],
    [3, 1, 0.1],
    [3, 20, 0.01],
    [3, 20, 0.1],
    [5, 1, 0.01],
    [5, 1, 0.1],
    [5, 20, 0.01],
  ] as const)
    it(`are as reliable as the previous release on ${nodes} nodes, with a round trip of ${roundTripMs} ms and ${100 * loss} % loss`, async () => {
      const plan = { nodes, roundTripMs, loss };
      const now = await measure(current, plan);
      const before = await measure(await releasedProject(), plan);
      const figures = JSON.stringify({ now, before });
      assert.equal(now.lost, 0, figures);
      assert.ok(Number.isFinite(now.p99) && now.p99 <= TOLERANCE * before.p99, figures);
      assert.ok(now.failover <= TOLERANCE * before.failover, figures);
    });
});
