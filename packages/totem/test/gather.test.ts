import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import {
  decodeJoin,
  encodeMcastHeader,
  MAX_NODES,
  MCAST_SIZE,
  McastHeader,
  PacketType,
  type Join,
} from '@coterie/totem/internal';
import { commitToken, joinOf, mergeDetectOf } from './played-ring.js';
import { type SimulatedNode, World } from './simulation.js';

interface Scene {
  world: World;
  node: SimulatedNode;
  sequence: number;
  /** The lists in the last join of node 3. */
  said: () => Pick<Join, 'proc' | 'failed'>;
}

/** Node 3 has a ring of its own. Nodes 1 and 2 do not run: the test sends packets in their names. */
function alone(token = 1000, consensus = 1200): Scene {
  const world = new World(1, [1, 2, 3], { token, consensus });
  let last: Pick<Join, 'proc' | 'failed'> = { proc: [], failed: [] };
  world.filter = (_from, _to, bytes) => {
    if (bytes[3] === PacketType.join) {
      const { proc, failed } = decodeJoin(
        new DataView(bytes.buffer, bytes.byteOffset),
        0,
        bytes.length,
      ).join!;
      last = { proc, failed };
    }
    return false;
  };
  world.disks.set(3, 100);
  const node = world.start(3);
  assert.ok(world.schedule.runUntil(() => world.stable(), 5000));
  return { world, node, sequence: node.ring!.sequence, said: () => last };
}

/** Node 3 has left its ring for one with node 1. That ring would have the sequence `ring`. */
function gathering(): Scene & { ring: number } {
  const scene = alone();
  for (let i = 0; i < 2; i++) scene.node.receive(join(1, 3));
  assert.equal(scene.node.totem.state, 'gather');
  return { ...scene, ring: scene.sequence + 4 };
}

/** Node 3 has agreed with node 1, and waits for the commit token to come a second time. */
function committing(): ReturnType<typeof gathering> {
  const scene = gathering();
  scene.node.receive(commitToken(scene.ring, 1, [1, 3]));
  assert.equal(scene.node.totem.state, 'commit');
  return scene;
}

function counter(node: SimulatedNode, name: string): number {
  return (node.totem as Totem).counters().get(`srp.${name}`) ?? 0;
}

/** A join of node 1, which has heard of these nodes. */
function join(...proc: NodeId[]): Uint8Array {
  return joinOf(1, { proc, failed: [], ringSequence: 8 });
}

/** A forged join. Its sender claims to have heard of as many nodes as a join can name. */
function joinOfStrangers(from: NodeId): Uint8Array {
  const proc = Array.from({ length: MAX_NODES }, (_, i) => from + i);
  return joinOf(from, { proc, failed: [], ringSequence: 8 });
}

describe('a node in the gather state', () => {
  const tokens: [string, number, number, NodeId[], string][] = [
    ['takes the commit token of a ring with all nodes that it has heard of', 4, 1, [1, 3], 'commit'],
    ['refuses the commit token of a ring with other nodes', 4, 2, [1, 2, 3], 'gather'],
    ['refuses the commit token of a ring that is not newer than its own', 0, 1, [1, 3], 'gather'],
    ['refuses a commit token before it is its turn', 4, 0, [1, 3], 'gather'],
    ['refuses a commit token that it has had', 4, 2, [1, 3], 'gather'],
  ];
  for (const [what, later, filled, members, state] of tokens) {
    it(what, () => {
      const { node, sequence } = gathering();
      node.receive(commitToken(sequence + later, filled, members));
      assert.equal(node.totem.state, state);
    });
  }

  it('ignores a join that declares its previous incarnation failed', () => {
    for (const [ringSequence, proc] of [
      [100, [1, 3]],
      [101, [1, 2, 3]],
    ] as const) {
      const { node, said } = gathering();
      node.receive(joinOf(2, { proc: [1, 2], failed: [3], ringSequence }));
      assert.deepEqual(said().proc, proc);
    }
  });

  it('sends no join that is too long, however many nodes a forger invents', () => {
    const { world, node, said } = gathering();
    for (let i = 0; i < 200; i++) {
      node.receive(joinOfStrangers(1000 + i * MAX_NODES));
      world.schedule.runFor(1);
      assert.ok(said().proc.length <= MAX_NODES);
    }
    world.start(1);
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
  });

  it('adds the nodes whose rings it detects, as many as a join can name', () => {
    const { world, node, said } = gathering();
    const before = counter(node, 'gather_entered');
    node.receive(mergeDetectOf(1, 8));
    assert.equal(counter(node, 'gather_entered'), before, 'node 1 is known already');
    node.receive(mergeDetectOf(2, 8));
    assert.equal(counter(node, 'gather_entered'), before + 1);
    assert.deepEqual(said(), { proc: [1, 2, 3], failed: [] });
    for (let i = 0; i < MAX_NODES; i++) node.receive(mergeDetectOf(1000 + i, 8));
    assert.ok(world.schedule.runUntil(() => said().proc.length === MAX_NODES, MAX_NODES / 8));
  });

  it('stops waiting for the commit token of a representative that has agreed and crashed', () => {
    const { world, node } = gathering();
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 10_000),
      world.lines.join('\n'),
    );
    assert.deepEqual(node.members, [3]);
  });

  /** Nodes 1 and 3 have agreed on a ring without node 2, which has not answered. Node 3 is in the recovery state. */
  function recovering() {
    const { world, node, ring, said } = gathering();
    const accusing = { proc: [1, 2, 3], failed: [2], ringSequence: 8 };
    const agreed = world.schedule.runUntil(() => {
      node.receive(join(1, 2, 3));
      return said().failed.length > 0;
    }, 3000);
    assert.ok(agreed);
    node.receive(joinOf(1, accusing));
    node.receive(commitToken(ring, 1, [1, 3]));
    node.receive(commitToken(ring, 2, [1, 3]));
    assert.equal(node.totem.state, 'recovery');
    return { world, node, ring, accusing, said };
  }

  it('clears its list of failed nodes when a member that has installed the ring has cleared its own', () => {
    const { world, node, ring, said } = recovering();
    node.receive(joinOf(1, { proc: [1, 3], failed: [], ringSequence: ring }));
    assert.equal(node.totem.state, 'gather');
    world.schedule.runFor(100);
    assert.deepEqual(said(), { proc: [1, 3], failed: [] });
  });

  it('keeps its list of failed nodes when the new ring fails before it is installed', () => {
    const { world, node, ring, accusing, said } = recovering();
    node.receive(joinOf(1, { ...accusing, ringSequence: ring }));
    assert.equal(node.totem.state, 'gather');
    world.schedule.runFor(100);
    assert.deepEqual(said(), { proc: [1, 2, 3], failed: [2] });
  });
});

describe('a node in the operational state', () => {
  it('leaves its ring for a node that it detects, but for the same node once in a token timeout only', () => {
    const [token, consensus] = [5000, 300];
    const { world, node, said } = alone(token, consensus);
    const back = () => world.schedule.runUntil(() => node.totem.state === 'operational', 2 * consensus);
    node.receive(mergeDetectOf(1, 8));
    assert.equal(node.totem.state, 'gather');
    assert.deepEqual(said().proc, [1, 3]);
    assert.ok(back(), 'node 1 does not answer');
    node.receive(mergeDetectOf(1, 8));
    assert.equal(node.totem.state, 'operational');
    assert.equal(counter(node, 'rx_dropped.foreign_too_often'), 1);
    node.receive(mergeDetectOf(2, 8));
    assert.equal(node.totem.state, 'gather', 'node 2 may end the ring');
    assert.ok(back());
    world.schedule.runFor(token);
    node.receive(mergeDetectOf(1, 8));
    assert.equal(node.totem.state, 'gather', 'node 1 may end the ring again after a token timeout');
  });
});

describe('a node in the commit state', () => {
  it('drops messages of the new ring', () => {
    const { node, ring } = committing();
    const header = Object.assign(new McastHeader(), { nodeId: 1, systemFrom: 1, seq: 1, thisSeqno: 1 });
    Object.assign(header, { representative: 1, ringSequence: ring, encapsulated: 2 });
    const bytes = new Uint8Array(MCAST_SIZE + 10);
    encodeMcastHeader(header, new DataView(bytes.buffer), 0);
    node.receive(bytes);
    assert.equal(counter(node, 'rx_dropped.mcast_state'), 1);
  });

  it('leaves the new ring after a new join of a member, but not after an old one', () => {
    const { node, ring } = committing();
    const before = counter(node, 'gather_entered');
    node.receive(join(1, 3));
    assert.equal(node.totem.state, 'commit');
    node.receive(joinOf(1, { proc: [1, 3], failed: [], ringSequence: ring }));
    assert.equal(node.totem.state, 'gather');
    assert.equal(counter(node, 'gather_entered'), before + 1);
  });

  it('leaves the new ring when a member has learnt of a node that the ring does not have', () => {
    const { node, said } = committing();
    node.receive(joinOf(2, { proc: [1, 2, 3], failed: [], ringSequence: 8 }));
    assert.equal(node.totem.state, 'commit', 'node 2 is no member');
    node.receive(join(1, 2, 3));
    assert.equal(node.totem.state, 'gather');
    assert.deepEqual(said(), { proc: [1, 2, 3], failed: [] });
  });

  it('sends the commit token again when the next member still asks for a ring', () => {
    const { world, node } = committing();
    const receivers: NodeId[] = [];
    world.filter = (_from, to, bytes) => {
      if (bytes[3] === PacketType.commitToken) receivers.push(to);
      return false;
    };
    node.receive(joinOf(2, { proc: [1, 3], failed: [], ringSequence: 8 }));
    assert.deepEqual(receivers, []);
    node.receive(join(1, 3));
    assert.deepEqual(receivers, [1]);
  });

  it('counts the commit tokens that it receives and sends', () => {
    const { node, ring } = gathering();
    const count = () => ['rx', 'tx'].map((way) => counter(node, `memb_commit_token_${way}`));
    const [heard = 0, sent = 0] = count();
    node.receive(commitToken(ring, 1, [1, 3]));
    assert.deepEqual(count(), [heard + 1, sent + 1]);
  });
});
