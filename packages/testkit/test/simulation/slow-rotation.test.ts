import assert from 'node:assert/strict';
import { CpgProgram, cluster } from '@coterie/testkit';

const MESSAGES = 15;
const SIZE = 20_000;
/** Milliseconds of a hop on a busy machine. */
const LATENCY = 8;

/**
 * The token slows down during a burst, and then node 2's port drops long packets for `duration` milliseconds. The ring takes that for
 * congestion, and its window shrinks to one packet. All messages must arrive within `patience` milliseconds, in the same ring.
 */
async function delivers(nodes: number, after: number, duration: number, patience: number): Promise<void> {
  const config = { totem: { token: 3000, token_coefficient: 650, netmtu: 1500 } };
  const world = cluster({ nodes, seed: 1 + after, transport: 'udpu', config });
  world.start();
  await world.settled();
  const programs = world.nodes.map((node) => new CpgProgram(world, node, 'g', node.id));
  assert.ok(await world.runUntil(() => programs.every(({ members }) => members.length === nodes)));
  const since = world.trace.events.length;
  const { network } = world;
  network.latency = LATENCY;
  for (const program of programs) for (let i = 0; i < MESSAGES; i++) assert.ok(program.say(SIZE));
  await world.run(after);
  network.losses.push({ rate: 1, to: 2, largerThan: 1280 }, { rate: 1, from: 2, largerThan: 1280 });
  if (duration < Infinity) {
    await world.run(duration);
    network.losses.length = 0;
  }
  const complete = ({ heardLast }: CpgProgram): boolean =>
    programs.every(({ pid, sent }) => heardLast.get(pid) === sent);
  assert.ok(await world.runUntil(() => programs.every(complete), patience), 'messages are missing');
  assert.ok(!world.trace.events.slice(since).some(({ kind }) => kind === 'regular'), 'the ring has changed');
}

describe('a ring whose token has become slow', function () {
  this.timeout(120_000);

  it('does not hold the token while its window delays retransmissions', async () => {
    for (const after of [0, 100, 200]) await delivers(3, after, 300, 5000);
  });

  for (const nodes of [3, 5]) {
    it(`keeps its ${nodes} members when a path begins to drop long packets`, async () => {
      for (const after of [0, 100, 200]) await delivers(nodes, after, Infinity, 8000);
    });
  }
});
