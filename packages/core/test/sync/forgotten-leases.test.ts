import assert from 'node:assert/strict';
import { value, type DatabaseValue, type NodeId } from '@coterie/contract';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { ClusterState } from '../../dist/engines/cluster-state.js';
import { allowsMinority, ForgottenLeases } from '../../dist/sync/forgotten-leases.js';
import { decodeSync, encodeLeases } from '../../dist/sync/messages.js';
import { MAX_SIGHTINGS } from '../../dist/sync/non-voters.js';
import { OrderedRing } from './ordered-ring.js';

const LEASE = 1000;

function kindOf(bytes: Uint8Array): string {
  const message = decodeSync(new DataView(bytes.buffer), 0, bytes.length);
  return typeof message === 'string' ? 'invalid' : message.kind;
}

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

  /** The files of all nodes. Their names contain the node ids. */
  readonly files = new Map<string, string>();
  isDiskFull = false;

  /** @param votes those of the listed nodes 1, 2 and so on */
  constructor(
    private readonly votes: readonly number[],
    private readonly rules: { readonly [Name in 'byMajority' | 'byMinority' | 'hasUnlisted']?: boolean } = {},
  ) {
    for (const at of votes.keys()) this.restart(at + 1);
    this.wait(5 * LEASE);
  }

  restart(id: NodeId, lease = LEASE): this {
    const { time } = this;
    const state = new ClusterState(id, 'votes', assert.ifError);
    state.provide('votes');
    const log = new RecordedLog();
    const votes = () => new Map(this.votes.map((count, at) => [at + 1, count]));
    const { byMajority = false, byMinority = false, hasUnlisted = false } = this.rules;
    const leases = new ForgottenLeases({
      ...{ state, clock: time, timers: time, log, votes, hasUnlisted },
      storage: {
        read: (name) => (this.files.has(name) ? Buffer.from(this.files.get(name)!) : undefined),
        save: async (name, bytes) => {
          if (this.isDiskFull) throw new Error('no space');
          this.files.set(name, Buffer.from(bytes).toString());
        },
      },
      byMajority: () => byMajority,
      byMinority: () => byMinority,
      timeouts: () => ({ token: lease / 2, consensus: lease / 2 }),
    });
    this.ring.node(id, [0]).sync.leases = leases;
    this.nodes.set(id, { state, leases, log });
    return this;
  }

  /** Installs a ring whose synchronisation does not complete. */
  install(members: readonly NodeId[]): this {
    this.members = members;
    const ring = { representative: members[0]!, sequence: (this.sequence += 4) };
    for (const id of members) this.nodes.get(id)!.state.view = { ring, members };
    this.ring.install(members);
    return this;
  }

  form(members: readonly NodeId[], verdict = true): this {
    this.install(members);
    this.ring.settle();
    for (const id of members) {
      const { state, leases } = this.nodes.get(id)!;
      state.set(verdict);
      leases.synchronised();
      state.synchronised();
    }
    return this;
  }

  pause(id: NodeId, milliseconds: number): this {
    this.nodes.get(id)!.leases.paused(milliseconds);
    return this;
  }

  resign(id: NodeId): this {
    this.nodes.get(id)!.state.set(false);
    return this;
  }

  /** All members hear a join of this node. */
  join(from: NodeId, isGoodbye: boolean): this {
    for (const id of this.members) this.nodes.get(id)!.leases.joinHeard(from, isGoodbye);
    return this;
  }

  /** Makes a node send only the report that 0.1.11 knows. */
  downgrade(id: NodeId): this {
    const { leases } = this.nodes.get(id)!;
    this.ring.nodes.get(id)!.sync.leases = {
      begin: () => leases.begin().filter(({ kind }) => kind === 'started'),
      record: (from, report) => leases.record(from, report),
    };
    return this;
  }

  /** The number of reports about leases that the members have sent. */
  get reports(): number {
    return this.ring.history.filter(({ bytes }) => kindOf(bytes) === 'leases').length;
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

  it('delay nothing if the other members have more than half of all votes', () => {
    assert.deepEqual(new Cluster([1, 1, 1, 1, 1]).restart(1).form([1, 2, 3, 4]).serving, [1, 2, 3, 4]);
    new Cluster([1, 1, 1, 1]).restart(1).form([1, 2, 3]).waitsFor(LEASE);
    assert.deepEqual(new Cluster([1, 3, 1]).restart(1).form([1, 2]).serving, [1, 2]);
    new Cluster([1, 2, 1]).restart(1).form([1, 2]).waitsFor(LEASE);
  });

  it('are awaited beside a majority that was not serving, if a minority can have quorum', () => {
    const five = (wasServing: boolean): Cluster =>
      new Cluster([1, 1, 1, 1, 1], { byMinority: true })
        .form([1, 2, 3], wasServing)
        .restart(4)
        .form([1, 2, 3, 4]);
    five(false).waitsFor(LEASE);
    assert.deepEqual(five(true).serving, [1, 2, 3, 4]);
  });

  it('may come from a minority with last_man_standing, allow_downscale or a device', () => {
    const allows = (name: string, held: DatabaseValue): boolean =>
      allowsMinority({ get: (key) => (key === `quorum.${name}` ? held : undefined) });
    for (const name of ['last_man_standing', 'allow_downscale'])
      assert.deepEqual([allows(name, value.u8(1)), allows(name, value.u8(0))], [true, false]);
    assert.equal(allows('device.model', value.string('net')), true);
    assert.equal(allows('auto_tie_breaker', value.u8(1)), false);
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
    const [line, ...more] = three().restart(2).wait(300).form([2, 3]).log(3);
    assert.match(line!, /node 2, .* 700 ms .* node 1 to/);
    assert.deepEqual(more, []);
    assert.deepEqual(three().restart(2).form([2], false).log(2), []);
    assert.deepEqual(three().restart(2).form([1, 2, 3]).log(2), []);
    assert.deepEqual(new Cluster([1, 1]).form([1]).log(1), []);
  });
});

describe('A node that starts beside voters which serve without a majority', () => {
  /** Nodes 1 and 2 of five have quorum, as with last_man_standing. */
  const serving = (): Cluster => new Cluster([1, 1, 1, 1, 1]).form([1, 2]).restart(3);

  it('delays nothing, and no longer counts as just started', () => {
    const cluster = serving().form([1, 2, 3]);
    assert.deepEqual(cluster.serving, [1, 2, 3]);
    assert.deepEqual(cluster.form([1, 3]).serving, [1, 3]);
  });

  it('makes the ring wait if one of those voters is absent or has restarted', () => {
    serving().form([1, 3]).waitsFor(LEASE);
    serving().restart(2).form([1, 2, 3]).waitsFor(LEASE);
  });

  it('delays nothing if only a non-voter of their ring is absent or has restarted', () => {
    const twoNodes = (): Cluster => new Cluster([1, 1, 0, 0]).form([1, 3]);
    assert.deepEqual(twoNodes().restart(3).form([1, 3]).serving, [1, 3]);
    assert.deepEqual(twoNodes().restart(4).form([1, 4]).serving, [1, 4]);
  });

  it('makes the ring wait if one of them has lost quorum, or has been on a ring without the other', () => {
    serving().resign(2).form([1, 2, 3]).waitsFor(LEASE);
    serving().install([2, 4]).form([1, 2, 3]).waitsFor(LEASE);
  });

  it('makes the ring wait if they were waiting themselves', () => {
    const cluster = new Cluster([1, 1, 1, 1, 1]).form([1, 2]).restart(2).form([1, 2]);
    cluster.wait(300).restart(3).form([1, 2, 3]).waitsFor(LEASE);
  });

  it('makes the ring wait for a lease after one of them was paused for over half the token timeout', () => {
    const paused = (milliseconds: number, ago: number): Cluster =>
      serving().pause(2, milliseconds).wait(ago).restart(3).form([1, 2, 3]);
    paused(LEASE / 4 + 1, LEASE - 1).waitsFor(LEASE);
    assert.deepEqual(paused(LEASE / 4 + 1, LEASE).serving, [1, 2, 3]);
    assert.deepEqual(paused(LEASE / 4, 0).serving, [1, 2, 3]);
  });

  it('delays nothing after an aborted synchronisation, unless their ring ended a lease ago', () => {
    const aborted = (ago: number): Cluster =>
      serving().install([1, 2, 3]).wait(ago).install([1, 2]).restart(3).form([1, 2, 3]);
    assert.deepEqual(aborted(LEASE - 1).serving, [1, 2, 3]);
    aborted(LEASE).waitsFor(LEASE);
  });

  it('makes the ring wait if one of them runs a release that does not report its service', () => {
    assert.deepEqual(serving().downgrade(2).form([1, 2, 3]).serving.includes(1), false);
  });

  it('causes no report in a ring whose serving voters have a majority', () => {
    assert.equal(new Cluster([1, 1, 1]).form([1, 2]).form([1, 2, 3]).reports, 0);
    assert.equal(new Cluster([1, 1, 1, 1]).form([1, 2]).form([1, 2, 3]).reports, 2);
  });
});

describe('The lease of an absent non-voter', () => {
  const whole = (): Cluster => new Cluster([1, 1, 0]).form([1, 2, 3]);
  const restarted = (cluster: Cluster): Cluster => cluster.restart(1).restart(2).form([1, 2]);

  it('is awaited after a restart of all voters, until the non-voter joins', () => {
    const cluster = restarted(whole());
    assert.match(cluster.log(1).join(), /absent node 3 to end/);
    cluster.waitsFor(LEASE);
    assert.deepEqual(restarted(whole()).form([1, 2, 3]).serving, [1, 2, 3]);
  });

  it('is awaited again after a restart during the wait, but not after a restart that follows it', () => {
    restarted(restarted(whole()).wait(LEASE - 1)).waitsFor(LEASE);
    assert.deepEqual(restarted(restarted(whole()).wait(LEASE)).serving, [1, 2]);
  });

  it('is not awaited if the voters have served without it, but a ring without quorum proves nothing', () => {
    assert.deepEqual(restarted(whole().form([1, 2])).serving, [1, 2]);
    restarted(whole().form([1, 2], false)).waitsFor(LEASE);
  });

  it('is not awaited if one voter has heard its goodbye', () => {
    const stopped = whole().join(3, true).form([1], false);
    assert.deepEqual(restarted(stopped).serving, [1, 2]);
  });

  it('is awaited if the goodbye was revoked or is old, or if the non-voter has returned', () => {
    restarted(whole().join(3, true).join(3, false).form([1], false)).waitsFor(LEASE);
    restarted(
      whole()
        .join(3, true)
        .wait(LEASE / 2)
        .form([1], false),
    ).waitsFor(LEASE);
    restarted(whole().join(3, true).form([1], false).form([2, 3])).waitsFor(LEASE);
  });

  it('is awaited if one voter has only evicted it, because it may have stayed with the other', () => {
    restarted(whole().form([2, 3]).form([1])).waitsFor(LEASE);
  });

  for (const text of [undefined, '', '3:x:0', '3:4', '3:4:2', '4294967299:4:0'])
    it(`is awaited if the record of a voter that has started is ${JSON.stringify(text)}`, () => {
      const cluster = whole().join(3, true).form([1, 2]);
      if (text === undefined) cluster.files.delete('nonvoters_2');
      else cluster.files.set('nonvoters_2', text);
      restarted(cluster).waitsFor(LEASE);
    });

  it('is not awaited if half of the votes remember, unless half of the votes can have quorum', () => {
    const one = (byMajority: boolean): Cluster =>
      new Cluster([1, 1, 0], { byMajority }).form([1, 2, 3]).restart(2).form([1, 2]);
    assert.deepEqual(one(true).serving, [1, 2]);
    one(false).waitsFor(LEASE);
    restarted(new Cluster([1, 1, 0], { byMajority: true }).form([1, 2, 3])).waitsFor(LEASE);
  });

  describe('that is not listed', () => {
    const unlisted = (): Cluster =>
      new Cluster([1, 1], { hasUnlisted: true }).restart(9).wait(LEASE).form([1, 2, 9]);

    it('is awaited if a voter has recorded it, unless it has stopped', () => {
      restarted(unlisted()).waitsFor(LEASE);
      assert.deepEqual(restarted(unlisted().join(9, true).form([1], false)).serving, [1, 2]);
    });

    it('is awaited if only a voter that has not restarted knows of it', () => {
      const cluster = unlisted();
      cluster.files.clear();
      cluster.restart(2).form([1, 2]).waitsFor(LEASE);
    });

    it('cannot be awaited if no voter knows of it', () => {
      const cluster = unlisted();
      cluster.files.clear();
      assert.deepEqual(restarted(cluster).serving, [1, 2]);
    });
  });

  it('is stored in a format that later releases read, and only if there are non-voters', () => {
    assert.equal(whole().files.get('nonvoters_1'), '3:4:1');
    assert.equal(whole().join(3, true).form([1, 2]).files.get('nonvoters_1'), '3:4:0');
    assert.equal(new Cluster([1, 1, 1]).form([1, 2, 3]).form([1, 2]).files.size, 0);
  });

  it('is stored with the next ring after a failed write, which the node logs', async () => {
    const cluster = whole().form([1, 2]);
    cluster.isDiskFull = true;
    cluster.form([1, 2, 3]);
    await Promise.resolve();
    assert.match(cluster.log(1).join(), /could not record .* no space/);
    cluster.isDiskFull = false;
    restarted(cluster.form([1, 2], false)).waitsFor(LEASE);
  });

  it('stays in a full record, from which stopped non-voters are dropped', () => {
    const cluster = new Cluster([1, 1]);
    const stopped = Array.from({ length: MAX_SIGHTINGS }, (_, at) => `${100 + at}:1:0`);
    cluster.files.set('nonvoters_1', stopped.join(' '));
    cluster.restart(1).restart(9).form([1, 2, 9]).files.delete('nonvoters_2');
    assert.equal(cluster.files.get('nonvoters_1')!.split(' ').length, MAX_SIGHTINGS);
    restarted(cluster).waitsFor(LEASE);
  });

  it('is not taken from a report that is too long or cut off', () => {
    const report = (length: number): Uint8Array =>
      encodeLeases(
        { representative: 1, sequence: 4 },
        { kind: 'nonVoters', sightings: Array.from({ length }, () => ({ node: 3, ring: 4, mayHold: true })) },
      );
    assert.equal(kindOf(report(2 * MAX_SIGHTINGS)), 'leases');
    assert.equal(kindOf(report(2 * MAX_SIGHTINGS + 1)), 'invalid');
    assert.equal(kindOf(report(2).slice(0, -1)), 'invalid');
  });
});
