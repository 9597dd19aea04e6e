import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { CpgProgram, cluster } from '@coterie/testkit';

/** corosync's default timeouts. */
const DEFAULTS = { token: 3000, token_coefficient: 650 };
/** Milliseconds between messages: with a token that circulates, one that is held early, and one that rotates between two holds. */
const GAPS = [2, 15, 100, 1500];
const MESSAGES_FOR_EACH_GAP = 50;

interface Case {
  readonly nodes: number;
  readonly transport: 'udpu' | 'knet';
  readonly lossy: number;
  readonly sender: number;
  readonly rate: number;
}

/** Returns for each gap the simulated milliseconds from the sender to a node without loss. */
async function latencies({ nodes, transport, lossy, sender, rate }: Case): Promise<number[][]> {
  const world = cluster({ nodes, transport, seed: 100 * lossy + sender, config: { totem: DEFAULTS } });
  world.start();
  assert.ok(await world.runUntil(() => world.stable, 5000));
  const receiver = world.ids.findLast((id) => id !== lossy && id !== sender)!;
  const [from, to] = [sender, receiver].map((id) => new CpgProgram(world, world.node(id), 'g', id));
  await world.run(3000);
  world.network.losses.push({ rate, from: lossy }, { rate, to: lossy });
  const all: number[][] = [];
  for (const gap of GAPS) {
    const times: number[] = [];
    while (times.length < MESSAGES_FOR_EACH_GAP) {
      const sent = world.now;
      assert.ok(from!.say(64));
      assert.ok(await world.runUntil(() => to!.heardLast.get(from!.pid) === from!.sent));
      times.push(world.now - sent);
      await world.run(gap);
    }
    all.push(times);
  }
  return all;
}

/** Each pair of a small ring. In a large one: the representative, its neighbours, and a node between. */
function positions(nodes: number): (readonly [lossy: number, sender: number])[] {
  const ids = nodes <= 5 ? Array.from({ length: nodes }, (_, at) => at + 1) : [1, 2, 9, nodes];
  return ids.flatMap((lossy) => ids.map((sender) => [lossy, sender] as const));
}

const p99 = (times: number[]): number => times.sort((a, b) => a - b)[Math.floor(0.99 * (times.length - 1))]!;

describe('a node that loses packets in both directions', function () {
  this.timeout(600_000);

  for (const [nodes, transport] of rotate(1, [
    [3, 'udpu'],
    [5, 'knet'],
    [16, 'udpu'],
  ] as const))
    for (const [rate, limit] of rotate(0, [
      [0.1, 150],
      [0.3, 400],
    ] as const))
      it(`keeps the p99 of ${nodes} nodes over ${transport} below ${limit} ms at ${100 * rate} %, wherever it and the sender are`, async () => {
        const results = new Map<string, number[]>();
        const add = (name: string, times: number[]): unknown =>
          results.set(name, [...(results.get(name) ?? []), ...times]);
        for (const [lossy, sender] of positions(nodes))
          for (const [at, times] of (await latencies({ nodes, transport, lossy, sender, rate })).entries()) {
            add(`node ${lossy} is lossy, node ${sender} sends`, times);
            add(`${GAPS[at]} ms between messages`, times);
          }
        const slow = [...results].filter(([, times]) => p99(times) >= limit);
        assert.deepEqual(
          slow.map(([name, times]) => `${name}: ${Math.round(p99(times))} ms`),
          [],
        );
      });
});
