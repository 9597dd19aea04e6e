import assert from 'node:assert/strict';
import { PacketType } from '@coterie/totem/internal';
import { PlayedRing } from './played-ring.js';

/** The texts that have been delivered since the last ring was installed. */
function delivered({ node: { log } }: PlayedRing): string[] {
  const from = log.findLastIndex((event) => event.kind === 'regular');
  return log.slice(from + 1).flatMap((event) => (event.kind === 'deliver' ? [event.text] : []));
}

describe('messages', () => {
  it('are delivered in the order of their numbers, whatever the order in which they come', () => {
    const ring = new PlayedRing().install();
    const { seq } = ring;
    for (const ahead of [2, 4, 3]) ring.say(seq + ahead);
    assert.deepEqual(delivered(ring), []);
    ring.say(seq + 1);
    assert.deepEqual(
      delivered(ring),
      [1, 2, 3, 4].map((ahead) => `${seq + ahead}`),
    );
  });

  it('count once, however often they come', () => {
    const ring = new PlayedRing().install();
    const { seq } = ring;
    for (const ahead of [1, 1, 2, 2, 1]) ring.say(seq + ahead);
    for (let i = 0; i < 4; i++) ring.visit({ seq: seq + 2, aru: seq + 2, aruAddr: 0 });
    ring.say(seq + 1);
    assert.deepEqual(delivered(ring), [`${seq + 1}`, `${seq + 2}`]);
    assert.deepEqual([...ring.context.counters.dropped], []);
  });

  for (const text of ['other', 'longer than a number']) {
    it(`with the same number and other bytes are noticed (${text})`, () => {
      const ring = new PlayedRing().install();
      const seq = ring.seq + 2;
      ring.node.receive(ring.message(seq, 1, ring.ringSequence, 'first'));
      ring.node.receive(ring.message(seq, 1, ring.ringSequence, text));
      assert.equal(ring.context.counters.dropped.get('mcast_conflict'), 1);
    });
  }

  it('with the same number and other bytes are noticed in recovery, too', () => {
    const ring = new PlayedRing();
    const say = (seq: number) => {
      ring.sayAgain(2, { seq, from: 1, ringSequence: 4 });
      return ring.context.counters.dropped.get('mcast_conflict');
    };
    assert.deepEqual([say(1), say(1), say(2)], [undefined, undefined, 1]);
  });

  it('are dropped if they are from the old ring or a foreign node, or too far ahead', () => {
    const ring = new PlayedRing().install();
    const { seq } = ring;
    ring.say(seq + 1, 2);
    ring.sayAgain(seq + 1, { seq: 1, from: 1, ringSequence: ring.ringSequence - 4 });
    ring.say(seq + 20_000);
    assert.deepEqual(Object.fromEntries(ring.context.counters.dropped), {
      mcast_not_member: 1,
      mcast_state: 1,
      mcast_window: 1,
    });
    assert.deepEqual(delivered(ring), []);
  });

  it('are dropped if they come on a ring that is still in recovery', () => {
    const ring = new PlayedRing();
    ring.say(1);
    assert.deepEqual([...ring.context.counters.dropped], [['mcast_state', 1]]);
  });

  it('of another ring end this one, unless a member has sent them on an older ring', () => {
    const state = (from: number, later: number) => {
      const ring = new PlayedRing().install();
      ring.say(1, from, ring.ringSequence + later);
      return ring.node.totem.state;
    };
    assert.equal(state(1, -4), 'operational');
    assert.equal(state(3, 4), 'operational', 'its own');
    assert.equal(state(1, 4), 'gather');
    assert.equal(state(2, -4), 'gather');
  });
});

describe('a member that is not the representative', () => {
  it('does not announce the ring', () => {
    const ring = new PlayedRing({ merge: 200 }).install();
    for (let i = 0; i < 10; i++) {
      ring.world.schedule.runFor(50);
      assert.ok(!ring.visit().others.includes(PacketType.mergeDetect));
    }
  });
});
