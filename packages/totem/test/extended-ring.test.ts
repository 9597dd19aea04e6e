import assert from 'node:assert/strict';
import {
  DIRECT_ACK_SIZE,
  DirectAck,
  encodeDirectAck,
  encodeHoldCancel,
  HOLD_CANCEL_SIZE,
  PacketType,
} from '@coterie/totem/internal';
import { PlayedRing } from './played-ring.js';

const IDLE_MARK = 2;

function installed(me: 1 | 3, extended = true): PlayedRing {
  const ring = new PlayedRing({}, me).install();
  for (let visit = 0; visit < 12; visit++) {
    ring.visit();
    ring.world.schedule.runFor(1);
  }
  ring.context.extended = extended;
  return ring;
}

describe('direct acknowledgements', () => {
  /** Sends two messages, and returns how many of them are stable after each upcall. */
  function stableAfter(ring: PlayedRing, ...acks: (Partial<DirectAck> & { count: number })[]): number[] {
    const { seq: first, other, ringSequence } = ring;
    const stable: number[] = [];
    ring.queue(2);
    ring.visit();
    ring.context.upcalls.stable = (seq) => void stable.push(seq - first);
    for (const { count, ...fields } of acks) {
      const bytes = new Uint8Array(DIRECT_ACK_SIZE);
      const ack = {
        nodeId: other,
        systemFrom: other,
        representative: 1,
        ringSequence,
        delivered: first + count,
      };
      encodeDirectAck(Object.assign(new DirectAck(), ack, fields), new DataView(bytes.buffer), 0);
      ring.node.receive(bytes);
    }
    return stable;
  }

  it('make a message stable once, and none that this node lacks', () => {
    const ring = installed(3);
    const stable = stableAfter(ring, { count: 1 }, { count: 1 }, { count: 5 }, { count: 1 });
    assert.deepEqual(stable, [1, 2]);
    for (let visit = 0; visit < 3; visit++) ring.visit();
    assert.deepEqual(stable, [1, 2]);
  });

  it('count only from other members of this ring, and within the window', () => {
    const ring = installed(3);
    const forged = [
      { nodeId: 2, systemFrom: 2 },
      { nodeId: 3, systemFrom: 3 },
      { ringSequence: 4000 },
      { count: 2 ** 30 },
    ];
    assert.deepEqual(stableAfter(ring, ...forged.map((fields) => ({ count: 2, ...fields }))), []);
    assert.equal(ring.node.totem.state, 'operational');
  });

  it('are sent only on an extended ring', () => {
    for (const extended of [true, false]) {
      const ring = installed(3, extended);
      ring.context.acks.acknowledge(1);
      ring.say(ring.seq + 1);
      assert.deepEqual(ring.heard().others, extended ? [PacketType.mergeDetect] : []);
    }
  });
});

describe('the early hold', () => {
  it('follows one rotation with the mark, on an extended ring only', () => {
    const ring = installed(1);
    assert.equal(ring.visit().token?.retransFlag, IDLE_MARK);
    assert.ok(ring.visit({ retransFlag: 0 }).token, 'a member has removed the mark');
    assert.equal(ring.visit().token, undefined);
    assert.equal(installed(1, false).visit().token?.retransFlag, 0);
  });

  it('does not follow if a hold cancel has overtaken the marked token', () => {
    const ring = installed(1);
    ring.visit();
    const bytes = new Uint8Array(HOLD_CANCEL_SIZE);
    encodeHoldCancel(
      { nodeId: 3, representative: 1, ringSequence: ring.ringSequence },
      new DataView(bytes.buffer),
      0,
    );
    ring.node.receive(bytes);
    ring.heard();
    assert.ok(ring.visit().token);
  });

  it('makes a member ask for the token, and remove the mark until its message is stable', () => {
    const ring = installed(3);
    const mark = () => ring.visit({ retransFlag: IDLE_MARK }).token?.retransFlag;
    assert.equal(mark(), IDLE_MARK);
    ring.queue(1);
    assert.deepEqual(ring.heard().others, [PacketType.holdCancel]);
    assert.deepEqual([mark(), mark(), mark()], [0, 0, IDLE_MARK]);
  });
});
