import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { ClusterState } from '../../dist/engines/cluster-state.js';
import { ForgottenLeases } from '../../dist/sync/forgotten-leases.js';
import { OrderedRing } from './ordered-ring.js';

const LEASE = 1000;

/** Nodes that exchange their reports through the synchronisation. All of them have run for longer than a lease. */
class Cluster {
  readonly time = new ManualTime();
  private readonly ring = new OrderedRing();
  private readonly nodes = new Map<
    NodeId,
    { state: ClusterState; leases: ForgottenLeases; log: RecordedLog }
  >();
  private members: readonly NodeId[] = [];
  private sequence = 0;

  /** @param votes those of the nodes 1, 2 and so on */
  constructor(private readonly votes: readonly number[]) {
    for (const at of votes.keys()) this.restart(at + 1);
    this.wait(5 * LEASE);
  }

  restart(id: NodeId, lease = LEASE): this {
    const { time } = this;
    const state = new ClusterState(id, 'votes', assert.ifError);
    state.provide('votes');
    const log = new RecordedLog();
    const votes = () => new Map(this.votes.map((count, at) => [at + 1, count]));
    const leases = new ForgottenLeases({ state, clock: time, timers: time, log, votes, lease: () => lease });
    this.ring.node(id, [0]).sync.leases = leases;
    this.nodes.set(id, { state, leases, log });
    return this;
  }

  form(members: readonly NodeId[], verdict = true): this {
    this.members = members;
    const ring = { representative: members[0]!, sequence: (this.sequence += 4) };
    for (const id of members) this.nodes.get(id)!.state.view = { ring, members };
    this.ring.install(members);
    this.ring.settle();
    for (const id of members) {
      const { state, leases } = this.nodes.get(id)!;
      state.set(verdict);
      leases.synchronised();
    }
    return this;
  }

  wait(milliseconds: number): this {
    this.time.advance(milliseconds);
    return this;
  }

  /** The members whose engines have quorum. */
  get serving(): NodeId[] {
    return this.members.filter((id) => this.nodes.get(id)!.state.quorate);
  }

  /** Asserts that the engines of all members get quorum after exactly this time. */
  waitsFor(milliseconds: number): void {
    assert.deepEqual(this.wait(milliseconds - 1).serving, []);
    assert.deepEqual(this.wait(1).serving, this.members);
  }

  log(id: NodeId): string[] {
    return this.nodes.get(id)!.log.lines.map(({ message }) => message);
  }
}

describe('The leases that a node has granted before it restarted', () => {
  const three = (): Cluster => new Cluster([1, 1, 1]);

  it('keep quorum from all members until one lease after the start, if a voter is absent', () => {
    three()
      .restart(2)
      .wait(300)
      .form([2, 3])
      .waitsFor(LEASE - 300);
  });

  it('delay nothing once the node has run for a whole lease', () => {
    three()
      .restart(2)
      .wait(LEASE - 1)
      .form([2, 3])
      .waitsFor(1);
    assert.deepEqual(three().restart(2).wait(LEASE).form([2, 3]).serving, [2, 3]);
  });

  it('delay nothing if only nodes without a vote are absent', () => {
    assert.deepEqual(new Cluster([1, 1, 0]).restart(1).restart(2).form([1, 2]).serving, [1, 2]);
    three().restart(1).restart(2).form([1, 2]).waitsFor(LEASE);
  });

  it('delay nothing if the other members have more than half of all votes', () => {
    assert.deepEqual(new Cluster([1, 1, 1, 1, 1]).restart(1).form([1, 2, 3, 4]).serving, [1, 2, 3, 4]);
    new Cluster([1, 1, 1, 1]).restart(1).form([1, 2, 3]).waitsFor(LEASE);
    assert.deepEqual(new Cluster([1, 3, 1]).restart(1).form([1, 2]).serving, [1, 2]);
    new Cluster([1, 2, 1]).restart(1).form([1, 2]).waitsFor(LEASE);
  });

  it('are awaited for the node that has started last, whichever reports first', () => {
    three().restart(1).wait(400).restart(2).form([1, 2]).waitsFor(LEASE);
    three().restart(2).wait(400).restart(1).form([1, 2]).waitsFor(LEASE);
  });

  it("are awaited no longer than the ring's lease, whatever a member reports", () => {
    const cluster = three()
      .restart(2, 100 * LEASE)
      .form([2, 3]);
    assert.deepEqual(cluster.wait(LEASE - 1).serving, []);
    assert.deepEqual(cluster.wait(1).serving, [3]);
  });

  it('are still awaited on the next ring, until the absent voter joins', () => {
    three()
      .restart(2)
      .form([2, 3])
      .wait(300)
      .form([2, 3])
      .waitsFor(LEASE - 300);
    assert.deepEqual(three().restart(2).form([2, 3]).form([1, 2, 3]).serving, [1, 2, 3]);
  });

  it('delay no later ring of the members that remember their leases', () => {
    const cluster = new Cluster([1, 1, 1, 1, 1]).restart(1).form([1, 2, 3]);
    assert.deepEqual(cluster.restart(5).form([2, 3, 4, 5]).serving, [2, 3, 4, 5]);
  });

  it('are not awaited on a ring that the node has left', () => {
    const cluster = three().restart(1).wait(400).restart(2).form([2, 3]);
    cluster.form([1, 3]).waitsFor(LEASE - 400);
  });

  it('no longer count after a ring with all voters, or with a majority that remembers', () => {
    const whole = three().restart(1).restart(2).form([1, 2, 3]);
    assert.deepEqual(whole.form([1, 2]).serving, [1, 2]);
    const most = new Cluster([1, 1, 1, 1, 1]).restart(1).form([1, 2, 3, 4]);
    assert.deepEqual(most.form([1, 2, 3]).serving, [1, 2, 3]);
  });

  it('still count after a ring without quorum', () => {
    three()
      .restart(2)
      .form([2], false)
      .wait(300)
      .form([2, 3])
      .waitsFor(LEASE - 300);
  });

  it('are named in the log only if they keep quorum from the engines', () => {
    const [line, ...more] = new Cluster([1, 1, 1, 0]).restart(2).wait(300).form([2, 3]).log(3);
    assert.match(line!, /node 2, .* 700 ms .* node 1 to/);
    assert.deepEqual(more, []);
    assert.deepEqual(three().restart(2).form([2], false).log(2), []);
    assert.deepEqual(three().restart(2).form([1, 2, 3]).log(2), []);
    assert.deepEqual(new Cluster([1, 1]).form([1]).log(1), []);
  });
});
