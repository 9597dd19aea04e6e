import assert from 'node:assert/strict';
import { OrderedRing, type SyncNode } from './ordered-ring.js';

/** What each node was told about its messages, in order. */
type Told = Map<SyncNode, string[]>;

function started(count: number): { ring: OrderedRing; nodes: SyncNode[]; told: Told; ids: number[] } {
  const ring = new OrderedRing();
  const ids = Array.from({ length: count }, (_, i) => i + 1);
  const nodes = ids.map((id) => ring.node(id, [70]));
  ring.install(ids);
  ring.settle();
  return { ring, nodes, ids, told: new Map(nodes.map((node) => [node, []])) };
}

/** The ring delivers messages with these numbers to the nodes, which wait until they are stable. */
function deliver(told: Told, nodes: readonly SyncNode[], ...numbers: readonly number[]): void {
  for (const node of nodes) {
    for (const seq of numbers) {
      node.delivered = seq;
      node.stable.wait((stable) => told.get(node)!.push(`${seq} ${stable}`));
    }
  }
}

describe('stable messages', () => {
  it('are reported in order, when the ring knows that every member has them', () => {
    const { nodes, told } = started(1);
    const [node] = nodes as [SyncNode];
    deliver(told, nodes, 0xfffffffe, 0xffffffff, 0, 1);
    assert.deepEqual(told.get(node), []);
    node.stable.reached(0xfffffffe);
    assert.deepEqual(told.get(node), ['4294967294 true']);
    node.stable.reached(0);
    assert.deepEqual(told.get(node), ['4294967294 true', '4294967295 true', '0 true']);
  });

  it('are the same on all members that stay together: those that one of them knows of', () => {
    const { ring, nodes, ids, told } = started(3);
    deliver(told, nodes, 5, 6, 7);
    nodes[0]!.stable.reached(5);
    nodes[1]!.stable.reached(6);
    ring.install(ids, () => ids);
    assert.deepEqual([...told.values()], [['5 true'], ['5 true', '6 true'], []]);
    ring.settle();
    for (const each of told.values()) assert.deepEqual(each, ['5 true', '6 true', '7 false']);
  });

  it('do not block if a member runs corosync, which does not report them', () => {
    const { ring, nodes, ids, told } = started(3);
    const [, second, third] = nodes as [SyncNode, SyncNode, SyncNode];
    const first = ring.node(1, [3]);
    first.isCorosync = true;
    ring.install(ids, () => ids);
    ring.settle();
    deliver(told, [second, third], 5, 6);
    first.stable.reached(6);
    second.stable.reached(5);
    ring.install(ids, () => ids);
    ring.settle();
    assert.deepEqual([...told.values()], [[], ['5 true', '6 false'], ['5 true', '6 false']]);
    assert.ok([second, third].every(({ completedAt }) => completedAt.length === 3));
  });

  it('are agreed on a later ring if the next one ends too early, whose own messages nobody has called stable', () => {
    const { ring, nodes, ids, told } = started(2);
    deliver(told, nodes, 5, 6);
    nodes[0]!.stable.reached(5);
    ring.install(ids, () => ids);
    deliver(told, nodes, 2);
    for (const { stable } of nodes) stable.reached(2);
    assert.deepEqual([...told.values()], [['5 true'], []]);
    ring.install(ids, () => ids);
    deliver(told, nodes, 3);
    ring.settle();
    for (const { stable } of nodes) stable.reached(3);
    for (const each of told.values()) assert.deepEqual(each, ['5 true', '6 false', '2 false', '3 true']);
  });

  it('count only for their ring: what was said about another one has no effect', () => {
    const { ring, nodes, told } = started(2);
    const [first, second] = nodes as [SyncNode, SyncNode];
    ring.install([1], () => [1]);
    ring.settle();
    ring.install([2], () => [2]);
    ring.settle();
    deliver(told, nodes, 5);
    first.stable.reached(5);
    ring.install([1, 2], (id) => [id]);
    ring.settle();
    assert.deepEqual(told.get(first), ['5 true']);
    assert.deepEqual(told.get(second), ['5 false']);
  });

  it('are not taken for stable because as many were on the ring before', () => {
    const { ring, nodes, ids, told } = started(2);
    for (const { stable } of nodes) stable.reached(9);
    ring.install(ids, () => ids);
    ring.settle();
    deliver(told, nodes, 5);
    ring.install(ids, () => ids);
    ring.settle();
    assert.deepEqual([...told.values()], [['5 false'], ['5 false']]);
  });

  it('cost no message where nobody has waited for one', () => {
    const { ring, nodes, ids, told } = started(2);
    const messages = () => {
      ring.history.length = 0;
      ring.install(ids, () => ids);
      ring.settle();
      return ring.history.length;
    };
    for (const { stable } of nodes) stable.reached(5);
    const usual = messages();
    deliver(told, nodes, 5);
    for (const { stable } of nodes) stable.reached(5);
    assert.equal(messages(), usual + 2);
    assert.equal(messages(), usual);
  });
});
