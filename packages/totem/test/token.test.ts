import assert from 'node:assert/strict';
import { MAX_RTR, SORT_QUEUE_SIZE } from '@coterie/totem/internal';
import { PlayedRing, type TokenFields } from './played-ring.js';

describe('the window', () => {
  it('is divided by the number of packets that wait at each member (Totem §7.4, totemsrp fcc_calculate)', () => {
    const ring = new PlayedRing({ windowSize: 50, maxMessages: 17 }).install();
    const visits: [what: string, queued: number, fcc: number, backlog: number, ...after: number[]][] = [
      ['at most 17 at a visit', 30, 0, 0, 17, 17, 30],
      ['50 × 30 / (200 + 13 - 30)', 0, 27, 200, 8, 18, 183],
      ['a part of less than one packet does not limit', 1, 30, 2000, 6, 28, 1993],
      ['nothing is left of the window', 3, 50, 1993, 0, 44, 1990],
      ['two are left', 0, 48, 0, 2, 50, 0],
      ['the last one', 0, 2, 2, 1, 1, 0],
      ['nothing waits', 0, 1, 2, 0, 0, 1],
    ];
    for (const [what, queued, fcc, backlog, ...after] of visits) {
      ring.queue(queued);
      const { sent, token } = ring.visit({ fcc, backlog });
      assert.deepEqual([sent.length, token?.fcc, token?.backlog], after, what);
    }
  });

  it('has more room for a member while no other one sends or has anything to send', () => {
    const ring = new PlayedRing({ windowSize: 50, maxMessages: 17, maxMessagesAlone: 33 }).install();
    ring.queue(200);
    const visits: [what: string, othersSent: number, othersBacklog: number, sent: number][] = [
      ['nobody else', 0, 0, 33],
      ['nobody else again', 0, 0, 33],
      ['another one has sent', 1, 0, 16],
      ['another one has something to send', 0, 1, 17],
      ['nobody else once more', 0, 0, 33],
    ];
    let [fcc, backlog] = [0, 0];
    for (const [what, othersSent, othersBacklog, expected] of visits) {
      const { sent, token } = ring.visit({ fcc: fcc + othersSent, backlog: backlog + othersBacklog });
      assert.equal(sent.length, expected, what);
      fcc = token!.fcc - othersSent;
      backlog = token!.backlog - othersBacklog;
    }
  });

  it('ends at a quarter of the sort queue while a member lacks messages', () => {
    const ring = new PlayedRing({ windowSize: 1000, maxMessages: 1000 }).install();
    const lacking = { aru: ring.seq, aruAddr: 1 };
    let sent = 0;
    for (let i = 0; i < 6; i++) {
      ring.queue(i < 5 ? 1000 : 0);
      sent += ring.visit({ ...lacking, fcc: 0, backlog: 0 }).sent.length;
    }
    assert.equal(sent, SORT_QUEUE_SIZE / 4);
  });
});

describe('a message that a member lacks', () => {
  it('is requested when it was missing at five visits, once, until it comes', () => {
    const ring = new PlayedRing({ missCountConst: 5 }).install();
    const { seq } = ring;
    ring.say(seq + 2);
    const asked = Array.from({ length: 5 }, () => ring.visit({ seq: seq + 2 }).requests);
    assert.deepEqual(asked, [[], [], [], [], [seq + 1]]);
    assert.deepEqual(ring.visit({ requests: [[seq + 1]] }).requests, [seq + 1]);
    ring.say(seq + 1);
    assert.deepEqual(ring.visit().requests, []);
  });

  it('is requested beside the messages that others lack, as many as a token can name', () => {
    const ring = new PlayedRing({ missCountConst: 1 }).install();
    const { seq } = ring;
    assert.deepEqual(ring.visit({ seq: seq + 2, requests: [[seq + 2]] }).requests, [seq + 2, seq + 1]);
    assert.deepEqual(
      ring.visit({ seq: seq + 100 }).requests,
      Array.from({ length: MAX_RTR }, (_, i) => seq + 1 + i),
    );
  });

  it('is sent again by a member that has it, before new messages and within the window', () => {
    const ring = new PlayedRing({ windowSize: 50, maxMessages: 17 }).install();
    const { seq } = ring;
    ring.queue(40);
    const lacking = { aru: seq, aruAddr: 1 };
    ring.visit(lacking);
    const requests = [[seq + 2], [seq + 5, 4], [seq + 9000], [seq + 7]] as const;
    const full = ring.visit({ ...lacking, fcc: 49, backlog: 0, requests });
    assert.deepEqual([full.sent, full.requests], [[seq + 2], [seq + 9000, seq + 7]]);
    assert.equal(full.token?.rtrRingSequence[1], ring.ringSequence);
    const free = ring.visit({ ...lacking, fcc: 0, backlog: 0, requests: [[seq + 7], [seq + 8]] });
    const fresh = Array.from({ length: 15 }, (_, i) => seq + 18 + i);
    assert.deepEqual(free.sent, [seq + 7, seq + 8, ...fresh]);
    assert.equal(free.token?.fcc, 16, '17 now, less the one of the last visit');
  });

  it('lowers the aru, which only the same member raises again', () => {
    const ring = new PlayedRing().install();
    const { seq } = ring;
    const aru = (fields: TokenFields) => {
      const { token } = ring.visit(fields);
      return [token!.aru - seq, token!.aruAddr];
    };
    assert.deepEqual(aru({}), [0, 0]);
    assert.deepEqual(aru({ seq: seq + 3, aru: seq + 3, aruAddr: 0 }), [0, 3]);
    ring.say(seq + 1);
    assert.deepEqual(aru({}), [1, 3]);
    assert.deepEqual(aru({ aru: seq, aruAddr: 1 }), [0, 1], 'node 1 lacks more');
    assert.deepEqual(aru({ aru: seq + 2, aruAddr: 1 }), [1, 3], 'node 1 lacks less');
    ring.say(seq + 2);
    ring.say(seq + 3);
    assert.deepEqual(aru({}), [3, 0]);
  });

  it('makes the member declare itself failed after fail_recv_const visits', () => {
    const ring = new PlayedRing({ failRecvConst: 10 }).install();
    for (let idle = 0; idle < 20; idle++) ring.visit();
    const { seq } = ring;
    for (let visit = 1; visit <= 10; visit++) assert.ok(ring.visit({ seq: seq + 1 }).token);
    assert.equal(ring.visit().token, undefined);
    assert.equal(ring.node.totem.state, 'gather');
  });
});

describe('a node that is a message behind', () => {
  it('stays on the ring as long as it gets further messages', () => {
    const ring = new PlayedRing({ failRecvConst: 10 }).install();
    for (let seq = ring.seq + 1, visit = 0; visit < 30; visit++, seq++) {
      assert.equal(ring.visit({ seq }).token?.aruAddr, 3);
      ring.say(seq);
    }
  });
});

describe('a token', () => {
  const refused: [what: string, fields: (seq: number, ringSequence: number) => TokenFields][] = [
    ['of a ring with another number', (_, ringSequence) => ({ ringSequence: ringSequence + 4 })],
    ['of the ring of another representative', () => ({ representative: 2 })],
    ['from a node that is not on the ring', () => ({ nodeId: 2 })],
    ['whose aru was lowered by a node that is not on the ring', () => ({ aruAddr: 2 })],
    ['whose highest number is lower than before', (seq) => ({ seq: seq - 1, aru: seq - 1 })],
    ['whose aru is higher than its highest number', (seq) => ({ aru: seq + 1 })],
    ['that is more messages ahead than a ring remembers', (seq) => ({ seq: seq + SORT_QUEUE_SIZE })],
  ];
  for (const [what, fields] of refused) {
    it(`${what} is refused`, () => {
      const ring = new PlayedRing().install();
      const { seq, ringSequence } = ring;
      assert.equal(ring.visit(fields(seq, ringSequence)).token, undefined);
      assert.ok(ring.visit({ seq, aru: seq, aruAddr: 0 }).token, 'the next token is taken');
    });
  }

  it('is taken once', () => {
    const ring = new PlayedRing().install();
    const tokenSeq = ring.visit().token!.tokenSeq + 1;
    assert.equal(ring.visit({ tokenSeq }).token?.tokenSeq, tokenSeq + 1);
    assert.equal(ring.visit({ tokenSeq }).token, undefined);
    assert.equal(ring.visit({ tokenSeq: tokenSeq - 1 }).token, undefined);
  });

  it('is dropped if an earlier packet has made the node leave the ring', () => {
    const foreign = new PlayedRing().install();
    foreign.node.onDrain = () => foreign.say(1, 2, foreign.ringSequence + 4);
    assert.equal(foreign.visit().token, undefined);
    assert.equal(foreign.node.totem.state, 'gather');
    const leaving = new PlayedRing().install();
    leaving.node.onDrain = () => leaving.node.totem.leave();
    assert.equal(leaving.visit().token, undefined);
  });

  it('causes a warning if it was away for longer than token_warning', () => {
    const ring = new PlayedRing({ tokenWarning: 750 }).install();
    for (const milliseconds of [700, 700, 2900]) {
      ring.world.schedule.runFor(milliseconds);
      ring.visit();
    }
    // There is also a warning if it then does not come at all.
    ring.world.schedule.runFor(10_000);
    const line = 'the token has not been received for 750 ms; the token timeout is 3000 ms';
    assert.deepEqual(ring.node.warnings, [line, line]);
  });

  it('is counted, and so are the messages that the node then sends', () => {
    const ring = new PlayedRing().install();
    const { counters } = ring.context;
    const count = () => [counters.orf_token_rx, counters.mcast_tx, counters.mcast_retx];
    const [tokens = 0, messages = 0, repeated = 0] = count();
    const { seq } = ring;
    ring.queue(3);
    ring.visit();
    const { tokenSeq } = ring.visit({ requests: [[seq + 1], [seq + 3]] }).token!;
    assert.deepEqual(count(), [tokens + 2, messages + 3, repeated + 2]);
    ring.visit({ tokenSeq: tokenSeq - 1 });
    ring.visit({ nodeId: 2 });
    assert.deepEqual(
      [...counters.dropped],
      [['token_sender', 1]],
      'a repeated token is not counted as dropped',
    );
  });
});

describe('the mean time between tokens', () => {
  it('changes by a sixteenth of the difference at each visit', () => {
    const ring = new PlayedRing().install();
    let expected = ring.context.token.meanRotation;
    for (const milliseconds of [160, 32, 0, 320]) {
      ring.world.schedule.runFor(milliseconds);
      ring.visit();
      expected += (milliseconds - expected) / 16;
      assert.ok(Math.abs(ring.context.token.meanRotation - expected) < 1e-6);
    }
  });
});
