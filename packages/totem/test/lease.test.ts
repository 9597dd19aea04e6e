import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import {
  decodeJoin,
  decodeTimedNotice,
  encodeTimedNotice,
  Notice,
  noticeOf,
  PacketType,
  TIMED_NOTICE_SIZE,
} from '@coterie/totem/internal';
import { SickRing, TIMEOUTS } from './sick-ring.js';

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const noticeIn = (bytes: Uint8Array): number =>
  bytes[3] === PacketType.holdCancel ? noticeOf(viewOf(bytes), 0, bytes.length) : 0;

/** Three nodes without the quarantine, of which node 3 dies. Node 1 then needs node 2 beyond the token's lease. */
class Trial {
  readonly ring = new SickRing(1, 3, TIMEOUTS.daemons);
  readonly consensus = this.ring.totem(1).failureTimeouts.consensus;
  /** The renewals and grants that were sent. */
  readonly notices: { from: NodeId; to: NodeId; bytes: Uint8Array; at: number }[] = [];
  drops: (from: NodeId, to: NodeId, bytes: Uint8Array) => boolean = () => false;

  constructor() {
    const { world } = this.ring;
    world.filter = (from, to, bytes) => {
      const notice = noticeIn(bytes);
      if (notice === Notice.renewal || notice === Notice.grant)
        this.notices.push({ from, to, bytes, at: this.ring.now });
      return this.drops(from, to, bytes);
    };
  }

  /** Returns whether node 1 loses quorum within this time. */
  resigns(within: number): boolean {
    const { world, problems } = this.ring;
    return world.schedule.runUntil(
      () => problems.some((text) => text.endsWith('node 1 lost quorum')),
      within,
    );
  }

  /** Kills node 3, and lets no further ring form. */
  stall(drops: Trial['drops'] = () => false): void {
    this.drops = (from, to, bytes) => bytes[3] === PacketType.commitToken || drops(from, to, bytes);
    this.ring.world.crash(3);
  }
}

describe('A lease', () => {
  it('needs no packets in a sound ring, nor in a quick change of the ring', () => {
    const { ring, notices } = new Trial();
    ring.run(5000);
    ring.write(1000);
    ring.totem(2).gather('forced');
    ring.run(1000);
    assert.deepEqual([notices, ring.problems], [[], []]);
  });

  it('lasts without a token while a majority grants renewals', () => {
    const trial = new Trial();
    trial.stall();
    assert.equal(trial.resigns(3 * trial.ring.failover), false);
  });

  it('ends with that of the token if joins arrive, but no grants', () => {
    const trial = new Trial();
    trial.stall((_, to, bytes) => to === 1 && noticeIn(bytes) === Notice.grant);
    assert.ok(trial.resigns(trial.ring.failover));
  });

  it('ends just before the last grant does, however often that is repeated', () => {
    const trial = new Trial();
    const { ring, notices, consensus } = trial;
    trial.stall();
    ring.run(ring.failover + 200);
    trial.drops = (from, _, bytes) =>
      bytes[3] === PacketType.commitToken || (from === 1 && noticeIn(bytes) === Notice.renewal);
    ring.run(1);
    const grant = notices.findLast(({ to, bytes }) => to === 1 && noticeIn(bytes) === Notice.grant)!;
    for (let at = 100; at < consensus; at += 100)
      ring.world.schedule.after(at, () => ring.world.nodes.get(1)!.receive(grant.bytes, 2));
    assert.equal(trial.resigns(grant.at + consensus - 200 - ring.now), false);
    assert.ok(trial.resigns(150));
  });

  it('is not prolonged by a grant for a renewal that was never sent', () => {
    const trial = new Trial();
    const { ring } = trial;
    trial.stall((_, to, bytes) => to === 1 && noticeIn(bytes) === Notice.grant);
    ring.run(ring.failover - 500);
    for (const askedAt of [ring.now + 60_000, NaN]) {
      const bytes = new Uint8Array(TIMED_NOTICE_SIZE);
      encodeTimedNotice(Notice.grant, 2, { askedAt, milliseconds: 60_000 }, viewOf(bytes), 0);
      ring.world.nodes.get(1)!.receive(bytes, 2);
    }
    assert.ok(trial.resigns(500));
  });

  it('is awaited by the node that has granted it, which grants none after the eviction', () => {
    const trial = new Trial();
    const { ring, notices, consensus } = trial;
    // Only the renewals of node 1 and their grants pass.
    trial.drops = (from, to, bytes) =>
      [from, to].includes(1) && noticeIn(bytes) !== (from === 1 ? Notice.renewal : Notice.grant);
    assert.notEqual(ring.timeToRing([2, 3], 3 * ring.failover), Infinity);
    const grant = notices.findLast(({ to, bytes }) => to === 1 && noticeIn(bytes) === Notice.grant)!;
    assert.equal(decodeTimedNotice(viewOf(grant.bytes), 0, grant.bytes.length)?.milliseconds, consensus);
    assert.ok(ring.now >= grant.at + consensus);
    assert.equal(ring.lateResignations, 0);
  });

  it('rests on joins beside a node that does not answer renewals', () => {
    const trial = new Trial();
    const { ring, notices } = trial;
    const receiver = ring.world.nodes.get(1)!;
    trial.stall((from, to, bytes) => {
      if (from !== 2 || to !== 1) return false;
      const isMarked =
        bytes[3] === PacketType.join && decodeJoin(viewOf(bytes), 0, bytes.length).join?.grantsLeases;
      if (isMarked) ring.world.schedule.after(0, () => receiver.receive(bytes.slice(0, -4), 2));
      return isMarked === true || noticeIn(bytes) === Notice.grant;
    });
    ring.run(ring.failover - 500);
    notices.length = 0;
    assert.equal(trial.resigns(2 * ring.failover), false);
    assert.deepEqual(
      notices.filter(({ from, bytes }) => from === 1 && noticeIn(bytes) === Notice.renewal),
      [],
    );
  });
});
