import assert from 'node:assert/strict';
import { encodeHoldCancel, HOLD_CANCEL_SIZE, PacketType } from '@coterie/totem/internal';
import { PlayedRing, type Request } from './played-ring.js';

const IDLE = 30;
const HOLD = 180;
const MERGE = 200;
const LINGER = 10;
const settings = { seqnoUnchangedConst: IDLE, hold: HOLD, merge: MERGE };

/** The token comes this number of times, and no message is new. */
function idle(ring: PlayedRing, visits: number): void {
  for (let visit = 0; visit < visits; visit++) assert.ok(ring.visit().token, `visit ${visit}`);
}

function cancels(ring: PlayedRing): number {
  return ring.heard().others.filter((type) => type === PacketType.holdCancel).length;
}

/** The other node asks for the token. @param older how much lower the sequence of its ring is */
function holdCancel(
  { node, other, ringSequence }: PlayedRing,
  { representative = 1, older = 0, length = HOLD_CANCEL_SIZE } = {},
): void {
  const bytes = new Uint8Array(HOLD_CANCEL_SIZE);
  const cancel = { nodeId: other, representative, ringSequence: ringSequence - older };
  encodeHoldCancel(cancel, new DataView(bytes.buffer), 0);
  node.receive(bytes.subarray(0, length));
}

describe('the representative of an idle ring', () => {
  /** Node 1 has just sent a message. It will hold the 32nd token from then on. */
  function representative(tokenLinger?: number): PlayedRing {
    const ring = new PlayedRing({ ...settings, tokenLinger }, 1).install();
    ring.world.schedule.runFor(LINGER);
    ring.queue(1);
    ring.visit();
    return ring;
  }

  it('holds the token for the hold timeout from the 31st visit on at which no message is new', () => {
    const ring = representative();
    // At the first visit its own message is still new.
    idle(ring, 1 + IDLE);
    assert.equal(ring.visit().token, undefined);
    ring.world.schedule.runFor(HOLD - 1);
    assert.equal(ring.heard().token, undefined);
    ring.world.schedule.runFor(2);
    assert.ok(ring.heard().token);
  });

  it('sends the token on when it has a message to send itself, with one hold cancel', () => {
    const ring = representative();
    idle(ring, 1 + IDLE);
    ring.visit();
    const before = ring.context.counters.token_hold_cancel_tx;
    ring.queue(2);
    const { token, others } = ring.heard();
    assert.ok(token);
    assert.deepEqual(others, [PacketType.holdCancel]);
    assert.equal(ring.context.counters.token_hold_cancel_tx, before + 1);
  });

  it('sends the token on when a member of its ring asks for it, once', () => {
    const ring = representative();
    idle(ring, 1 + IDLE);
    ring.visit();
    const { counters } = ring.context;
    const received = counters.token_hold_cancel_rx;
    holdCancel(ring, { representative: 3 });
    holdCancel(ring, { older: 4 });
    holdCancel(ring, { length: HOLD_CANCEL_SIZE - 1 });
    assert.equal(ring.heard().token, undefined, 'two were from other rings, and one was cut');
    assert.equal(counters.token_hold_cancel_rx, received + 2);
    assert.equal(counters.dropped.get('hold_cancel_short'), 1);
    holdCancel(ring);
    assert.ok(ring.heard().token);
    holdCancel(ring);
    assert.equal(ring.heard().token, undefined);
    idle(ring, IDLE);
  });

  /** As {@link representative}, 5 ms after another message, and after all idle visits but the last. */
  function afterTwoMessages(tokenLinger?: number): PlayedRing {
    const ring = representative(tokenLinger);
    ring.visit();
    ring.world.schedule.runFor(5);
    ring.queue(1);
    idle(ring, 2 + IDLE);
    return ring;
  }

  it('keeps the token circulating for 10 ms between frequent messages, and sends without a hold cancel', () => {
    const ring = afterTwoMessages();
    ring.world.schedule.runFor(LINGER - 1);
    idle(ring, IDLE);
    ring.queue(1);
    assert.equal(cancels(ring), 0);
    assert.equal(ring.visit().sent.length, 1);
    idle(ring, 1 + IDLE);
    ring.world.schedule.runFor(LINGER + 1);
    ring.heard();
    assert.equal(ring.visit().token, undefined);
  });

  it('keeps the token circulating only between messages that are less than token_linger apart', () => {
    assert.ok(afterTwoMessages(6).visit().token);
    assert.equal(afterTwoMessages(5).visit().token, undefined);
    assert.equal(afterTwoMessages(0).visit().token, undefined);
  });

  it('holds the token after eight times as many visits, however little time they take', () => {
    const ring = afterTwoMessages();
    idle(ring, 7 * IDLE);
    assert.equal(ring.visit().token, undefined);
  });

  it('has the others retransmit a token that they take for held, but that does not come back', () => {
    const ring = afterTwoMessages();
    idle(ring, 1);
    ring.world.schedule.runFor(50);
    assert.ok(cancels(ring) > 0);
  });

  it('announces the ring to other rings when no message has been new for the merge timeout', () => {
    const ring = new PlayedRing(settings, 1).install();
    const announced = (messages: number) => {
      let count = 0;
      for (let time = 0; time < MERGE + 50; time += 50) {
        ring.queue(messages);
        ring.visit();
        ring.world.schedule.runFor(50);
        count += ring.heard().others.filter((type) => type === PacketType.mergeDetect).length;
      }
      return count;
    };
    announced(1);
    assert.equal(announced(1), 0);
    assert.equal(announced(0), 1);
  });
});

describe('another member of an idle ring', () => {
  it('asks for the held token when it has a message to send, once between two visits', () => {
    const ring = new PlayedRing(settings).install();
    const before = ring.context.counters.token_hold_cancel_tx;
    idle(ring, IDLE - 1);
    ring.queue(1);
    assert.equal(cancels(ring), 0);
    ring.visit();
    idle(ring, 1 + IDLE);
    ring.queue(1);
    assert.equal(cancels(ring), 1);
    ring.queue(1);
    assert.equal(cancels(ring), 0);
    assert.equal(ring.context.counters.token_hold_cancel_tx, before + 1);
    holdCancel(ring);
    assert.equal(ring.heard().token, undefined, 'node 3 does not have the token');
  });

  it('does not ask for a token that is lost', () => {
    const ring = new PlayedRing(settings).install();
    idle(ring, 1 + IDLE);
    assert.ok(ring.world.schedule.runUntil(() => ring.node.totem.state === 'gather', 10_000));
    ring.heard();
    ring.queue(1);
    assert.equal(cancels(ring), 0);
  });

  for (const [cancelTokenHoldOnRetransmit, expected] of [
    [false, [1, 1, 1]],
    [true, [1, 0, 0]],
  ] as const) {
    it(`${cancelTokenHoldOnRetransmit ? 'does not ask' : 'asks'} for the token after a retransmission (cancel_token_hold_on_retransmit)`, () => {
      const asked = (request?: (seq: number) => Request) => {
        const ring = new PlayedRing({ ...settings, cancelTokenHoldOnRetransmit }).install();
        ring.queue(1);
        ring.visit();
        const { seq } = ring;
        idle(ring, 1 + IDLE);
        ring.visit({ aru: seq - 1, aruAddr: 1, requests: request === undefined ? [] : [request(seq)] });
        ring.queue(1);
        return cancels(ring);
      };
      assert.deepEqual([asked(), asked((seq) => [seq]), asked((seq) => [seq + 1])], expected);
    });
  }
});
