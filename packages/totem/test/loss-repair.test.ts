import assert from 'node:assert/strict';
import type { TotemSettings } from '@coterie/totem';
import { PacketType } from '@coterie/totem/internal';
import { PlayedRing, type TokenFields } from './played-ring.js';

const DISTANT_MS = 11;
const NEAR_MS = 10;

/** A ring whose token takes a chosen time for each rotation, and is never held. */
class TimedRing {
  readonly played: PlayedRing;

  constructor(
    public rotationMs: number,
    { extended = true, ...settings }: Partial<TotemSettings> & { extended?: boolean } = {},
  ) {
    this.played = new PlayedRing({ adaptsMissCount: true, seqnoUnchangedConst: 1e6, ...settings }).install();
    this.played.context.extended = extended;
    this.rotate(20);
  }

  rotate(times: number, fields: TokenFields = {}): void {
    for (let i = 0; i < times; i++) this.visit(fields);
  }

  /** Returns the numbers of the messages that the node requests. */
  visit(fields: TokenFields = {}): readonly number[] {
    this.played.world.schedule.runFor(this.rotationMs);
    return this.played.visit({ fcc: 0, ...fields }).requests;
  }

  /** The token shows that the other member has retransmitted a message. */
  retransmitted(): this {
    this.visit({ fcc: 1 });
    return this;
  }

  /** Returns how many tokens the node sends at the next visit. */
  copies(): number {
    const { played } = this;
    played.world.schedule.runFor(this.rotationMs);
    return this.tokensDuring(() => played.visit({ fcc: 0 }));
  }

  tokensDuring(action: () => void): number {
    const { world } = this.played;
    const { filter } = world;
    let tokens = 0;
    world.filter = (from, to, bytes) => {
      if (bytes[3] === PacketType.orfToken) tokens++;
      return filter(from, to, bytes);
    };
    action();
    world.filter = filter;
    return tokens;
  }

  /** Loses a message, and returns the visit at which the node requests it. */
  visitsToRequest(): number {
    const seq = this.played.seq + 1;
    let visits = 1;
    while (this.visit({ seq }).length === 0) visits++;
    return visits;
  }
}

describe('a distant ring that has recently retransmitted a message', () => {
  it('sends each token twice, and requests a message at the second visit', () => {
    const ring = new TimedRing(DISTANT_MS).retransmitted();
    assert.deepEqual([ring.copies(), ring.visitsToRequest()], [2, 2]);
  });

  it('retransmits an overdue token twice too', () => {
    const ring = new TimedRing(DISTANT_MS).retransmitted();
    assert.equal(
      ring.tokensDuring(() => ring.played.world.schedule.runFor(10 + 2 * DISTANT_MS + 1)),
      2,
    );
  });

  for (const missCountConst of [1, 5, 9])
    it(`obeys an explicit miss_count_const of ${missCountConst}`, () => {
      const ring = new TimedRing(DISTANT_MS, { missCountConst, adaptsMissCount: false }).retransmitted();
      assert.deepEqual([ring.copies(), ring.visitsToRequest()], [2, missCountConst]);
    });

  it('returns to single tokens 30 s after the last retransmission', () => {
    const ring = new TimedRing(500).retransmitted();
    ring.rotate(58);
    assert.deepEqual([ring.copies(), ring.copies(), ring.visitsToRequest()], [2, 1, 5]);
  });

  it('returns to single tokens after one fast rotation', () => {
    const ring = new TimedRing(DISTANT_MS).retransmitted();
    ring.rotationMs = NEAR_MS;
    assert.equal(ring.copies(), 1);
  });

  it('goes on repairing while the next ring forms, and stops if that ring has a corosync node', () => {
    const ring = new TimedRing(DISTANT_MS).retransmitted();
    ring.played.form();
    assert.equal(ring.copies(), 2);
    while (ring.played.context.state !== 'operational') ring.visit();
    assert.equal(ring.copies(), 2);
    ring.played.node.totem.synchronised();
    assert.equal(ring.copies(), 1);
  });
});

describe('a ring sends each token once, and requests a message at the fifth visit,', () => {
  const assertUnchanged = (ring: TimedRing): void =>
    assert.deepEqual([ring.copies(), ring.visitsToRequest()], [1, 5]);

  it('if it is distant but loses nothing', () => {
    const ring = new TimedRing(DISTANT_MS);
    const seq = ring.played.seq + 1;
    ring.played.say(seq);
    ring.visit({ seq, fcc: 1 });
    assertUnchanged(ring);
  });

  it('if it has a corosync node', () => {
    assertUnchanged(new TimedRing(DISTANT_MS, { extended: false }).retransmitted());
  });

  it('if it is local', () => {
    assertUnchanged(new TimedRing(NEAR_MS).retransmitted());
  });

  it('if it is local, and its load slows the token down', () => {
    const ring = new TimedRing(NEAR_MS);
    ring.rotationMs = DISTANT_MS;
    ring.rotate(100, { fcc: 1 });
    assertUnchanged(ring);
  });

  it('if it is local, and loses the token in many rotations in a row', () => {
    const ring = new TimedRing(1).retransmitted();
    ring.rotationMs = 100;
    ring.rotate(15);
    assertUnchanged(ring);
  });

  it('if it is local, and forms anew', () => {
    const ring = new TimedRing(NEAR_MS).retransmitted();
    ring.played.form();
    ring.rotationMs = DISTANT_MS;
    assert.equal(ring.copies(), 1);
  });
});

describe('a local ring whose network gets slow', () => {
  it('counts as distant after eight slow rotations without messages', () => {
    const ring = new TimedRing(NEAR_MS).retransmitted();
    ring.rotationMs = DISTANT_MS;
    ring.rotate(6);
    assert.deepEqual([ring.copies(), ring.copies()], [1, 2]);
  });
});
