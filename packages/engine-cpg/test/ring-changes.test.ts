import { strict as assert } from 'node:assert';
import { DownList, JoinList, RingMessage } from '../dist/ring-messages.js';
import { decode } from './fake-client.js';
import { SimulatedRing } from './simulated-ring.js';

describe('process groups in a changing ring', () => {
  it('report all processes of a lost node in one event, and all processes of a new node in another', () => {
    const ring = new SimulatedRing(1, 2);
    const watcher = ring.member(1, 'g', 1);
    for (const pid of [7, 5, 6]) ring.member(2, 'g', pid);
    watcher.take();
    ring.change([1], [2]);
    assert.deepEqual(watcher.take(), ['[1.1] -2.5 NODE_DOWN -2.6 NODE_DOWN -2.7 NODE_DOWN', 'ring 1']);
    ring.change([1, 2]);
    assert.deepEqual(watcher.take(), [
      '[1.1 2.5 2.6 2.7] +2.7 NODE_UP +2.6 NODE_UP +2.5 NODE_UP',
      'ring 1 2',
    ]);
    ring.change([1, 2]);
    assert.deepEqual(watcher.take(), ['ring 1 2']);
  });

  it('report the changes of several groups in the order of their names', () => {
    const ring = new SimulatedRing(1, 2);
    const order: string[] = [];
    const ending = ['b', 'c', 'a'].map((group, i) => {
      const watcher = ring.member(1, group, 1);
      const remote = ring.member(2, group, 2 + i);
      watcher.heard.push = (event) => (event.type === 'configuration' ? order.push(event.group) : 0);
      return remote;
    });
    ring.change([1], [2]);
    ring.change([1, 2]);
    ring.deaf.add(1);
    for (const remote of ending) remote.close('gone');
    ring.settle();
    ring.deaf.clear();
    ring.change([1, 2]);
    assert.equal(order.join(''), 'abcabcabc');
  });

  it('report a node as down and up again if it missed a ring whose synchronisation was interrupted', () => {
    const ring = new SimulatedRing(1, 2);
    const watcher = ring.member(1, 'g', 1);
    ring.member(2, 'g', 2);
    watcher.take();
    ring.change([1], [2], [1, 2]);
    assert.deepEqual(watcher.take(), ['[1.1] -2.2 NODE_DOWN', '[1.1 2.2] +2.2 NODE_UP', 'ring 1 2']);
  });

  it('remove a process whose end was missed, and keep the process with the same pid in another group', () => {
    const ring = new SimulatedRing(1, 2);
    const watcher = ring.member(1, 'g', 1);
    const ending = ring.member(2, 'g', 2);
    ring.member(2, 'g2', 2);
    watcher.take();
    ring.deaf.add(1);
    ending.close('gone');
    ring.settle();
    ring.deaf.clear();
    ring.change([1, 2]);
    assert.deepEqual(watcher.take(), ['[1.1] -2.2 PROCESS_DOWN', 'ring 1 2']);
    assert.deepEqual(ring.node(1).engine.dump(), { g: [{ nodeId: 1, pid: 1 }], g2: [{ nodeId: 2, pid: 2 }] });
  });

  it('forget a group whose last process ran on a lost node', () => {
    const ring = new SimulatedRing(1, 2);
    ring.member(2, 'g', 2);
    ring.change([1], [2]);
    assert.deepEqual(ring.node(1).engine.dump(), {});
  });

  it('list the lost nodes in ascending order, as corosync does', () => {
    const ring = new SimulatedRing(1, 2, 3, 10);
    ring.form([1, 2, 3]);
    ring.form([1]);
    for (const nodeId of [2, 3, 10]) ring.kill(nodeId);
    ring.settle();
    const last = ring.node(1).sent.findLast((bytes) => bytes[0] === RingMessage.DOWN_LIST)!;
    const { oldMembers, nodes } = decode(DownList, last.subarray(16));
    assert.deepEqual([oldMembers, [...nodes]], [4, [2, 3, 10]]);
  });

  it('list the local processes in the order of their pids, as corosync does', () => {
    const ring = new SimulatedRing(1);
    for (const pid of [20, 100, 3]) ring.member(1, `g${pid}`, pid);
    ring.change([1]);
    const { processes } = decode(JoinList, ring.node(1).sent.at(-1)!.subarray(16));
    assert.deepEqual(
      processes.map(({ pid }) => pid),
      [3, 20, 100],
    );
  });

  it('report the processes of the last list first, as corosync does', () => {
    const ring = new SimulatedRing(1, 2, 3);
    const [watcher] = [1, 2, 3].map((nodeId) => ring.member(nodeId, 'g', nodeId));
    ring.change([1], [2, 3]);
    watcher!.take();
    ring.change([1, 2, 3]);
    assert.equal(watcher!.take()[0], '[1.1 2.2 3.3] +3.3 NODE_UP +2.2 NODE_UP');
  });

  it('wait for room in the send queue, and send each list once', () => {
    const ring = new SimulatedRing(1);
    ring.member(1, 'g', 1);
    const node = ring.node(1);
    node.sent.length = 0;
    ring.form([1]);
    const results = [0, 1, 0, 1].map((room) => {
      node.room = room;
      return node.engine.sync.process();
    });
    assert.deepEqual(results, ['again', 'again', 'again', 'done']);
    assert.deepEqual(
      node.sent.map((bytes) => bytes[0]),
      [RingMessage.DOWN_LIST, RingMessage.JOIN_LIST],
    );
  });
});
