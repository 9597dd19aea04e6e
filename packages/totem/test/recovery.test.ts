import assert from 'node:assert/strict';
import type { CommitEntry } from '@coterie/totem/internal';
import type { PacketRing } from './packet-ring.js';
import { commitBytes, PlayedRing } from './played-ring.js';

/** Node 3 has sent five messages on a ring with node 1. Their numbers follow `seq`. */
function withFive(settings = {}): { ring: PlayedRing; seq: number; old: number } {
  const ring = new PlayedRing(settings).install();
  const { seq, ringSequence: old } = ring;
  ring.queue(5);
  ring.visit();
  return { ring, seq, old };
}

/** The messages and configurations that the node has delivered since the ring with this sequence, each in one word. */
function told(ring: PlayedRing, since: number): string[] {
  const { log } = ring.node;
  const from = log.findLastIndex((event) => event.kind === 'regular' && event.ring.sequence === since);
  return log
    .slice(from + 1)
    .map((event) => (event.kind === 'deliver' ? `${event.from}:${event.text}` : event.kind));
}

describe('a commit token', () => {
  /** The entries of node 1 and node 3 in the commit token that node 3 passes on, after five messages that both may have. */
  const entries = (entry: (seq: number, old: number) => Partial<CommitEntry>) => {
    const { ring, seq, old } = withFive();
    ring.form({ representative: 1, ringSequence: old, ...entry(seq, old) });
    const [first, own] = ring.committed!.entries;
    assert.deepEqual([own?.representative, own?.ringSequence], [1, old]);
    return [first!.receivedFlag, own!.aru - seq, own!.highDelivered - seq, own!.receivedFlag];
  };

  it('shows which members of the old ring lack messages that another one has', () => {
    assert.deepEqual(
      entries((seq) => ({ aru: seq + 2 })),
      [0, 5, 5, 1],
    );
    assert.deepEqual(
      entries((seq) => ({ aru: seq + 5 })),
      [1, 5, 5, 1],
    );
    assert.deepEqual(
      entries((seq) => ({ aru: seq + 6 })),
      [1, 5, 5, 0],
    );
  });

  it('compares only members of one ring', () => {
    assert.deepEqual(
      entries((seq, old) => ({ ringSequence: old - 4, aru: seq + 2 })),
      [1, 5, 5, 1],
    );
    assert.deepEqual(
      entries((seq) => ({ representative: 2, aru: seq + 6 })),
      [1, 5, 5, 1],
    );
  });

  it('shows that this node lacks a message that it knows to exist', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 1);
    ring.say(seq + 3);
    ring.form({ representative: 1, ringSequence: old, aru: seq + 1 });
    assert.equal(ring.committed?.tokenSeq, 3, 'node 3 is the third to send it on');
    assert.deepEqual(ring.committed?.entries[1], {
      ...{ representative: 1, ringSequence: old, aru: seq + 1, highDelivered: seq + 1, receivedFlag: 0 },
    });
  });

  it('makes the representative send the first token of the ring, once', () => {
    for (const lacking of [0, 1]) {
      const ring = new PlayedRing({}, 1).install();
      const { seq, ringSequence: old } = ring;
      ring.queue(1);
      ring.visit();
      ring.form({ representative: 1, ringSequence: old, aru: seq + 1 - lacking });
      const { token } = ring.heard();
      assert.deepEqual([token?.seq, token?.tokenSeq, token?.retransFlag], [0, 0, lacking]);
      ring.node.receive(commitBytes(ring.committed!));
      assert.equal(ring.heard().token, undefined);
    }
  });
});

describe('recovery', () => {
  it('sends again the messages that another member of the old ring lacks, and no others', () => {
    const { ring, seq, old } = withFive();
    ring.form({ representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 });
    const { sent, recovered, token } = ring.visit();
    assert.deepEqual(recovered, [seq + 3, seq + 4, seq + 5]);
    assert.deepEqual(sent, [1, 2, 3]);
    assert.deepEqual([token?.seq, token?.aru, token?.backlog, token?.fcc], [3, 3, 3, 3]);
    assert.deepEqual(ring.visit().sent, []);
  });

  it('sends nothing again for a member that lacks nothing, or was on another ring', () => {
    for (const entry of [
      (seq: number, old: number) => ({ representative: 1, ringSequence: old, aru: seq + 5 }),
      (seq: number, old: number) => ({ representative: 1, ringSequence: old - 4, aru: seq, receivedFlag: 0 }),
      (seq: number, old: number) => ({ representative: 2, ringSequence: old, aru: seq, receivedFlag: 0 }),
    ]) {
      const { ring, seq, old } = withFive();
      ring.form({ highDelivered: seq, ...entry(seq, old) });
      assert.deepEqual(ring.visit().sent, []);
    }
  });

  it('does not send a message again that another member has sent again', () => {
    const { ring, seq, old } = withFive();
    ring.form({ representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 });
    ring.sayAgain(1, { seq: seq + 4, from: 3, ringSequence: old });
    ring.sayAgain(2, { seq: seq + 5, from: 3, ringSequence: old - 4 });
    assert.deepEqual(ring.visit({ seq: 2 }).recovered, [seq + 3, seq + 5]);
  });

  it('sends all messages that it has to a member that claims to lack more than a ring can keep', () => {
    const { ring, seq, old } = withFive();
    const aru = (seq + 5 - 0x7fff_ffff) >>> 0;
    ring.form({ representative: 1, ringSequence: old, aru });
    const expected = [1, 2, 3, 4, 5].map((ahead) => seq + ahead);
    assert.deepEqual(ring.visit().recovered.slice(-5), expected);
  });

  it('keeps the retransmission flag set until all messages are sent, and then ends at the fourth token', () => {
    const { ring, seq, old } = withFive({ maxMessages: 2 });
    while (ring.visit({ aru: seq, aruAddr: 1 }).sent.length > 0);
    ring.form({ representative: 1, ringSequence: old, aru: seq, highDelivered: seq });
    const flags = Array.from({ length: 3 }, () => ring.visit().token?.retransFlag);
    assert.deepEqual(flags, [1, 1, 0]);
    for (let quiet = 2; quiet < 4; quiet++) {
      ring.visit();
      assert.equal(ring.node.totem.state, 'recovery');
    }
    ring.visit();
    assert.equal(ring.node.totem.state, 'operational');
  });

  it('does not reset the retransmission flag of another member', () => {
    const { ring, seq, old } = withFive({ maxMessages: 3 });
    while (ring.visit({ aru: seq, aruAddr: 1 }).sent.length > 0);
    ring.form({ representative: 1, ringSequence: old, aru: seq, highDelivered: seq });
    assert.equal(ring.visit({ retransFlag: 1 }).token?.retransFlag, 1);
    while (ring.visit().sent.length > 0);
    assert.equal(ring.visit().token?.retransFlag, 1, 'the other has not finished');

    ring.form({ representative: 1, ringSequence: old, aru: seq, highDelivered: seq });
    assert.equal(ring.visit().token?.retransFlag, 1);
    while (ring.visit().sent.length > 0);
    assert.equal(ring.visit().token?.retransFlag, 0);
    assert.equal(ring.visit({ retransFlag: 1 }).token?.retransFlag, 1, 'the other has only begun');
  });

  it('does not reset the flag of another member because of its own in an interrupted recovery', () => {
    const { ring, seq, old } = withFive({ maxMessages: 3 });
    while (ring.visit({ aru: seq, aruAddr: 1 }).sent.length > 0);
    ring.form({ representative: 1, ringSequence: old, aru: seq, highDelivered: seq });
    assert.equal(ring.visit().token?.retransFlag, 1);
    (ring.node.totem as PacketRing).linkChanged();
    ring.form({ representative: 1, ringSequence: old, aru: seq + 5, highDelivered: seq + 5 });
    assert.equal(ring.visit({ retransFlag: 1 }).token?.retransFlag, 1);
  });

  it('does not end while a member lacks something', () => {
    const { ring, seq, old } = withFive();
    ring.form({ representative: 1, ringSequence: old, aru: seq + 5 });
    ring.visit({ seq: 1, aru: 1 });
    for (let i = 0; i < 10; i++) ring.visit();
    assert.deepEqual(ring.visit().requests, [1]);
    assert.equal(ring.node.totem.state, 'recovery');
    ring.sayAgain(1, { seq: seq + 5, from: 3, ringSequence: old });
    ring.install();
  });

  it('names the members that come from the same ring in the transitional configuration', () => {
    const transitional = (ring: PlayedRing) => {
      ring.install();
      const last = ring.node.log.findLast((event) => event.kind === 'transitional');
      return last?.kind === 'transitional' && last.members;
    };
    for (const [entry, members] of [
      [(old: number) => ({ representative: 1, ringSequence: old }), [1, 3]],
      [(old: number) => ({ representative: 1, ringSequence: old - 4 }), [3]],
      [(old: number) => ({ representative: 2, ringSequence: old }), [3]],
    ] as const) {
      const ring = new PlayedRing().install();
      ring.form({ aru: ring.seq, ...entry(ring.ringSequence) });
      assert.deepEqual(transitional(ring), members);
    }
    const ring = new PlayedRing();
    const { representative, sequence: ringSequence } = ring.context.oldRing;
    ring.form({ representative, ringSequence, aru: ring.context.recovery!.old.aru });
    assert.deepEqual(transitional(ring), [3], 'node 3 was alone');
  });

  it('delivers recovered messages in the regular configuration of the old ring', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 1);
    ring.say(seq + 3);
    ring.visit({ seq: seq + 3 });
    ring.form({ representative: 1, ringSequence: old, aru: seq + 3, highDelivered: seq + 3 });
    ring.sayAgain(1, { seq: seq + 2, from: 1, ringSequence: old });
    ring.visit({ seq: 1 });
    ring.install();
    const messages = [1, 2, 3].map((ahead) => `1:${seq + ahead}`);
    assert.deepEqual(told(ring, old), [...messages, 'transitional', 'regular']);
  });

  it('delivers a recovered message that it did not know of, but none with an impossible number', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 1);
    ring.form({ representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 });
    [seq + 2, seq + 2 ** 30, seq + 2].forEach((number, i) =>
      ring.sayAgain(i + 1, { seq: number, from: 1, ringSequence: old }),
    );
    ring.visit({ seq: 3 });
    ring.install();
    assert.deepEqual(told(ring, old), [`1:${seq + 1}`, `1:${seq + 2}`, 'transitional', 'regular']);
  });

  it('drops the messages of a crashed node behind one that no member has', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 1);
    ring.say(seq + 3);
    ring.queue(1);
    ring.visit({ seq: seq + 3 });
    assert.ok(ring.world.schedule.runUntil(() => ring.node.members.length === 1, 20_000));
    assert.deepEqual(told(ring, old), [`1:${seq + 1}`, 'transitional', '3:', 'regular']);
  });

  it('ignores recovered messages of another old ring', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 2);
    ring.visit({ seq: seq + 2 });
    ring.form({ representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 });
    ring.sayAgain(1, { seq: seq + 1, from: 1, ringSequence: old - 4 });
    ring.visit({ seq: 1 });
    ring.install();
    assert.deepEqual(told(ring, old), ['transitional', `1:${seq + 2}`, 'regular']);
  });

  it('begins again with the messages of the old ring if it was interrupted', () => {
    const { ring, seq, old } = withFive({ maxMessages: 3 });
    while (ring.visit({ aru: seq, aruAddr: 1 }).sent.length > 0);
    const lacking = { representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 };
    for (let attempt = 0; attempt < 3; attempt++) {
      ring.form(lacking);
      assert.deepEqual(ring.visit().recovered, [seq + 3, seq + 4, seq + 5]);
      const own = ring.committed?.entries[1];
      assert.deepEqual([own?.ringSequence, own?.aru, own?.receivedFlag], [old, seq + 5, 1]);
      // On the ring that fails, it lacks the first message.
      ring.sayAgain(5, { seq: seq + 3, from: 3, ringSequence: old });
    }
  });

  it('forgets after an interruption which messages of the new ring were missing', () => {
    const interruptions: ((ring: PlayedRing) => void)[] = [
      ({ node }) => (node.totem as PacketRing).linkChanged(),
      ({ world }) => world.schedule.runFor(1001),
    ];
    for (const interrupt of interruptions) {
      const { ring, seq, old } = withFive({ token: 1000 });
      const entry = { representative: 1, ringSequence: old, aru: seq + 5 };
      ring.form(entry);
      ring.sayAgain(2, { seq: seq + 5, from: 3, ringSequence: old });
      ring.visit({ seq: 2 });
      interrupt(ring);
      assert.equal(ring.node.totem.state, 'gather');
      ring.form(entry);
      assert.equal(ring.committed?.entries[1]?.receivedFlag, 1);
    }
  });

  it('does not mix the messages of a ring that failed with those of the old ring', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 1);
    const entry = { representative: 1, ringSequence: old, aru: seq + 2, highDelivered: seq + 2 };
    ring.form(entry);
    (ring.node.totem as PacketRing).linkChanged();
    // Node 1 has installed that ring and sends on it.
    ring.node.receive(ring.message(seq + 2, 1, ring.ringSequence, 'too late'));
    ring.form(entry);
    ring.sayAgain(1, { seq: seq + 2, from: 1, ringSequence: old });
    ring.visit({ seq: 1 });
    ring.install();
    assert.deepEqual(told(ring, old), [`1:${seq + 1}`, `1:${seq + 2}`, 'transitional', 'regular']);
  });

  it('still lacks the missing messages of the old ring after an interruption', () => {
    const ring = new PlayedRing().install();
    const { seq, ringSequence: old } = ring;
    ring.say(seq + 2);
    for (let attempt = 0; attempt < 3; attempt++) {
      ring.form({ representative: 1, ringSequence: old, aru: seq });
      const own = ring.committed?.entries[1];
      assert.deepEqual([own?.aru, own?.receivedFlag], [seq, 0]);
    }
  });
});
