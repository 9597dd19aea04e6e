import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { joinOf } from './played-ring.js';
import { type SimulatedNode, World } from './simulation.js';

/** Milliseconds between two joins of a node. */
const JOIN = 50;

/** Who has given up whom. */
type Accusations = Readonly<Record<NodeId, readonly NodeId[]>>;

/**
 * Node 9 hears these nodes, whose joins the test sends.
 * @returns those whom node 9 gives up when it has heard them twice
 */
function excluded(said: Accusations, votes: Readonly<Record<NodeId, number>> = {}): readonly NodeId[] {
  const ids = Object.keys(said).map(Number);
  const world = new World(1, [...ids, 9], {
    join: JOIN,
    votes: new Map(Object.entries(votes).map(([id, count]) => [Number(id), count])),
  });
  const node = world.start(9);
  assert.ok(world.schedule.runUntil(() => world.stable(), 5000));
  const tell = (failed: (id: NodeId) => readonly NodeId[]) => {
    for (const id of ids)
      node.receive(joinOf(id, { proc: [...ids, 9], failed: failed(id), ringSequence: 8 }));
  };
  tell(() => []);
  tell((id) => said[id]!);
  assert.deepEqual(failedOf(node), [], 'others may come from a ring with the majority, and choose first');
  world.schedule.runFor(JOIN);
  tell((id) => said[id]!);
  return failedOf(node);
}

function failedOf({ totem }: SimulatedNode): readonly NodeId[] {
  return (totem as unknown as { dump(): { failed: readonly NodeId[] } }).dump().failed;
}

describe('a node that reaches others which cannot reach each other', () => {
  const cases: [what: string, said: Accusations, votes: Record<NodeId, number>, out: NodeId[]][] = [
    ['gives up the one with the higher id', { 1: [2], 2: [1], 3: [] }, {}, [2]],
    ['gives up the one with fewer votes', { 1: [2], 2: [1], 3: [] }, { 2: 2 }, [1]],
    ['gives up the one that most do not reach', { 1: [3], 2: [3], 3: [1, 2] }, { 3: 2 }, [3]],
    [
      'gives up half of the others if no half reaches the other',
      { 1: [3, 4], 2: [3, 4], 3: [1, 2], 4: [1, 2] },
      {},
      [3, 4],
    ],
    [
      'waits if only one of them has given up the other, which may have crashed',
      { 1: [2], 2: [], 3: [] },
      {},
      [],
    ],
  ];
  for (const [what, said, votes, out] of cases) {
    it(what, () => assert.deepEqual(excluded(said, votes), out));
  }

  for (const nonVoters of [2, 12]) {
    it(`excludes a half-connected voter, and none of ${nonVoters} non-voters`, () => {
      const ids = Array.from({ length: 3 + nonVoters }, (_, i) => i + 1);
      const votes = new Map(ids.map((id) => [id, Number(id <= 3)]));
      const world = new World(1, ids, { token: 400, consensus: 480, tokenRetransmit: 95, hold: 66, votes });
      world.startAll();
      assert.ok(world.schedule.runUntil(() => world.stable(), 5000));
      world.filter = (from, to) => [from, to].includes(3) && ![from, to].includes(1);
      world.schedule.runFor(1500);
      const others = ids.filter((id) => id !== 3);
      for (const id of others) assert.deepEqual(world.nodes.get(id)!.members, others);
    });
  }

  it('keeps the members of a ring that has the majority', () => {
    const world = new World(1, [1, 2, 3, 4], { token: 1000, consensus: 1200 });
    const others = [2, 3, 4].map((id) => world.start(id));
    assert.ok(world.schedule.runUntil(() => others.every(({ members }) => members.length === 3), 5000));
    // Node 1 has the lowest id, and does not reach node 4.
    world.filter = (from, to) => [from, to].sort().join() === '1,4';
    world.start(1);
    world.schedule.runFor(3000);
    assert.deepEqual(
      others.map(({ members }) => members),
      [2, 3, 4].map(() => [2, 3, 4]),
    );
  });
});
