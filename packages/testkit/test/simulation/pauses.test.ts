import assert from 'node:assert/strict';
import { CpgProgram, cluster, type SimulatedCluster } from '@coterie/testkit';

/** corosync's default timeouts. */
const totem = { token: 3000, token_coefficient: 650 };
/** Milliseconds by which a pause ends before the timeouts. */
const MARGIN = 100;

/** Pauses a node of a ring for so many milliseconds. Returns the members that any ring has lacked since. */
async function lostBy(
  world: SimulatedCluster,
  id: number,
  pause: number,
  meanwhile?: () => void,
): Promise<number[]> {
  const members = world.nodes.map((node) => node.id);
  const since = world.trace.events.length;
  world.node(id).process.pause(pause);
  await world.run(10);
  meanwhile?.();
  await world.run(pause + 1000);
  await world.settled();
  const rings = world.trace.events
    .slice(since)
    .flatMap((event) => (event.kind === 'regular' && members.includes(event.node) ? [event.members] : []));
  return members.filter((member) => rings.some((ring) => !ring.includes(member)));
}

for (const [nodes, transport] of [
  [2, 'knet'],
  [3, 'udpu'],
  [3, 'knet'],
  // Above 16 nodes, joins back off.
  [17, 'udpu'],
] as const) {
  describe(`a paused member of ${nodes} over ${transport}, without a failure timeout`, function () {
    this.timeout(600_000);
    const token = totem.token + (nodes - 2) * totem.token_coefficient;
    const consensus = 1.2 * token;
    const hold = (0.8 * token) / 4.2;

    async function ring(running: number = nodes): Promise<SimulatedCluster> {
      const world = cluster({
        nodes,
        transport,
        config: { totem, quorum: nodes === 2 ? { two_node: 1 } : {} },
      });
      for (const id of world.ids.slice(0, running)) world.start(id);
      await world.settled();
      await world.run(5000);
      return world;
    }

    it('stays for the token and consensus timeouts in a busy ring, and no longer', async () => {
      const world = await ring();
      const program = new CpgProgram(world, world.node(1), 'g', 1);
      await world.run(100);
      for (const [id, margin, stays] of [
        [1, MARGIN, true],
        [2, MARGIN, true],
        [2, -5 * MARGIN, false],
      ] as const) {
        assert.ok(program.say(10));
        await world.run(nodes);
        const lost = await lostBy(world, id, token + consensus - margin);
        assert.equal(lost.length === 0, stays, `lost: ${lost.join()}`);
      }
    });

    it('stays as long in an idle ring, counted from the last token', async () => {
      const world = await ring();
      for (const id of [1, 2]) {
        assert.deepEqual(await lostBy(world, id, token + consensus - hold - MARGIN), []);
        await world.run(5000);
      }
    });

    if (nodes > 2)
      it('stays for the consensus timeout while another node joins', async () => {
        const world = await ring(nodes - 1);
        assert.deepEqual(await lostBy(world, 2, consensus - MARGIN, () => world.start(nodes)), []);
      });
  });
}
