import assert from 'node:assert/strict';
import type { Logger } from '@coterie/sdk';
import { Prng } from '@coterie/testkit/simulation';
import { Fallback, Mode } from '../dist/fallback.js';

/** A node of a ring, which retransmits the messages that node 3 lacks. */
class Sender {
  readonly logged: string[] = [];
  readonly fallback: Fallback;
  now = 0;
  ring = 4;
  /** The retransmissions that flow control allows at a visit. */
  allowed = Infinity;
  /** How often each token is sent. */
  tokens = 1;
  lacking: number[] = [];
  private tokenSeq = 0;
  /** Just before the sequence numbers wrap around. */
  private seq = 0xffff_fff0;

  constructor(
    public arrives: (mode: Mode) => boolean,
    private readonly length = 1455,
  ) {
    const say = (message: string): void => void this.logged.push(message);
    const log: Logger = { error: say, warn: say, info: say, debug: say, trace: say, enabled: () => true };
    this.fallback = new Fallback(548, log, { now: () => this.now, wall: () => 0 }, () => {});
    this.visit(0);
  }

  /** Handles the token: retransmits, passes it on, and sends new messages behind it. */
  visit(count: number): void {
    const again = this.lacking.splice(0, this.allowed);
    const fresh = Array.from({ length: count }, () => (this.seq = (this.seq + 1) >>> 0));
    for (const seq of again) this.send(seq);
    const token = packet(0, 57 + 16 * this.lacking.length);
    for (const [i, seq] of this.lacking.entries()) token.writeUInt32LE(seq, 57 + 16 * i + 12);
    token.writeUInt32LE(this.seq, 13);
    token.writeUInt32LE(this.tokenSeq++, 17);
    token.writeUInt32LE(3, 25);
    token.writeUInt32LE(this.ring, 33);
    for (let i = 0; i < this.tokens; i++) this.fallback.unicast(token, 0, token.length);
    for (const seq of fresh) this.send(seq);
    this.lacking.push(...[...again, ...fresh].filter(() => !this.arrives(this.fallback.mode)));
  }

  private send(seq: number): void {
    const message = packet(1, this.length);
    message.writeUInt32LE(seq, 17);
    this.fallback.broadcast(message, 0, message.length);
  }

  idle(visits: number): void {
    for (let i = 0; i < visits; i++) this.visit(0);
  }

  /** Sends messages, and returns the number of visits until all have arrived. */
  deliver(): number {
    let visits = 1;
    for (this.visit(20); this.lacking.length > 0 && visits < 100; visits++) this.visit(0);
    this.idle(5);
    return visits;
  }
}

function packet(type: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.set([0x70, 0xc0, 3, type]);
  return bytes;
}

describe('the fallback of udp and udpu', () => {
  it('sends single packets if segmented sends vanish, and says so', () => {
    const sender = new Sender((mode) => mode !== Mode.segmented);
    assert.equal(sender.deliver(), 10);
    assert.match(sender.logged.join('\n'), /^Segmented sends \(UDP_SEGMENT\) do not reach node 3.*$/);
    assert.equal(sender.deliver(), 1);
    assert.equal(sender.fallback.mode, Mode.single);
  });

  it('sends fragments if long packets vanish, and names the MTU', () => {
    const sender = new Sender((mode) => mode === Mode.fragments);
    assert.equal(sender.deliver(), 12);
    assert.match(sender.logged.join('\n'), /^Packets of 1455 bytes do not reach node 3.* MTU .*$/);
    assert.equal(sender.deliver(), 1);
  });

  it('notices a fault that begins under load', () => {
    const sender = new Sender(() => true);
    for (let i = 0; i < 10; i++) sender.visit(100);
    sender.arrives = (mode) => mode !== Mode.segmented;
    assert.equal(sender.deliver(), 10);
    assert.equal(sender.logged.length, 1);
  });

  for (const allowed of [1, 3]) {
    for (const [cure, cause] of [
      [Mode.single, /^Segmented sends .*$/],
      [Mode.fragments, /^Packets of 1455 bytes .*$/],
    ] as const) {
      it(`finds mode ${cure} within 22 rotations if flow control allows only ${allowed} retransmissions`, () => {
        const sender = new Sender((mode) => mode >= cure);
        sender.allowed = allowed;
        assert.ok(sender.deliver() <= 22 + 20 / allowed);
        assert.match(sender.logged.join('\n'), cause);
      });
    }
  }

  it('does not take a retransmitted token for the arrival of its messages', () => {
    const sender = new Sender((mode) => mode === Mode.fragments);
    sender.tokens = 6;
    assert.equal(sender.deliver(), 12);
  });

  it('tries segmented sends again after a minute', () => {
    const sender = new Sender((mode) => mode !== Mode.segmented);
    sender.deliver();
    sender.now += 60_000;
    sender.idle(1);
    assert.equal(sender.deliver(), 10);
    sender.arrives = () => true;
    sender.now += 60_000;
    assert.equal(sender.deliver(), 1);
    assert.equal(sender.fallback.mode, Mode.segmented);
  });

  it('names the node if nothing helps, and blames no mode when the fault ends', () => {
    const sender = new Sender(() => false);
    sender.deliver();
    sender.arrives = () => true;
    sender.deliver();
    assert.match(sender.logged.join('\n'), /^A packet of 1455 bytes does not reach node 3.* MTU .*$/);
    assert.equal(sender.fallback.mode, Mode.segmented);
  });

  it('does not blame the MTU for a short packet', () => {
    const sender = new Sender((mode) => mode === Mode.fragments, 300);
    sender.deliver();
    assert.deepEqual(sender.logged, []);
  });

  it('does not take the end of a ring for the arrival of its messages', () => {
    const sender = new Sender(() => false);
    sender.visit(5);
    sender.idle(9);
    assert.equal(sender.fallback.mode, Mode.single);
    sender.lacking = [];
    sender.ring += 4;
    sender.idle(10);
    assert.deepEqual([sender.logged, sender.fallback.mode], [[], Mode.segmented]);
  });

  it('does not blame segmented sends if the fragments of another member bring the message', () => {
    const sender = new Sender(() => false);
    sender.visit(1);
    sender.idle(9);
    assert.equal(sender.fallback.mode, Mode.single);
    sender.fallback.fragmentsReceived();
    sender.lacking = [];
    sender.idle(10);
    assert.deepEqual([sender.logged, sender.fallback.mode], [[], Mode.segmented]);
  });

  it('says nothing if a third of all packets are lost at random in a window of one packet', () => {
    const random = new Prng(1);
    const sender = new Sender(() => !random.chance(1 / 3), 600);
    sender.allowed = 1;
    for (let i = 0; i < 20_000; i++) sender.visit(sender.lacking.length < 10 ? 10 : 0);
    assert.deepEqual(sender.logged, []);
  });

  it('says nothing if half of all packets are lost at random', () => {
    const random = new Prng(1);
    const sender = new Sender(() => !random.chance(0.5), 600);
    for (let i = 0; i < 2000; i++) sender.visit(10);
    assert.deepEqual(sender.logged, []);
  });
});
