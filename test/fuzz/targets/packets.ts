import assert from 'node:assert/strict';
import { type Material, Mutator } from '@coterie/test-support/hostile-input/mutate';
import {
  Assembler,
  DirectAck,
  Groups,
  HoldCancel,
  MAX_NODES,
  MAX_RTR,
  McastHeader,
  MergeDetect,
  Notice,
  OrfToken,
  PacketType,
  checkHeader,
  decodeCommitToken,
  decodeDirectAck,
  decodeGapReport,
  decodeHoldCancel,
  decodeJoin,
  decodeMcastHeader,
  decodeMergeDetect,
  decodeOrfToken,
  decodePing,
  decodeTimedNotice,
  isDirectAck,
  noticeOf,
} from '@coterie/totem/internal';
import type { Prng } from '@coterie/testkit';
import { decoder, type Target } from '../target.js';
import { packets as captured, payloads } from './captured.js';
import { extensions } from './extensions.js';
import { packetFields } from './packet-fields.js';

const token = new OrfToken();
const mcast = new McastHeader();
const mergeDetect = new MergeDetect();
const holdCancel = new HoldCancel();
const directAck = new DirectAck();

function sane(sequence: number): void {
  assert.ok(Number.isSafeInteger(sequence) && sequence >= 0, `ring sequence ${sequence}`);
}

/** Checks that accepted packets have the properties on which the ring relies. */
function decode(packet: Uint8Array): string {
  // The view ends with the packet, so that reading further throws.
  const view = new DataView(packet.buffer, packet.byteOffset, packet.length);
  const { length } = packet;
  const type = checkHeader(view, 0, length);
  switch (type) {
    case PacketType.orfToken: {
      const reason = decodeOrfToken(view, 0, length, token);
      if (reason !== undefined) return reason;
      sane(token.ringSequence);
      assert.ok(token.rtrCount <= MAX_RTR && token.nodeId !== 0);
      return 'token';
    }
    case PacketType.mcast: {
      const reason = decodeMcastHeader(view, 0, length, mcast);
      if (reason !== undefined) return reason;
      sane(mcast.ringSequence);
      assert.ok(mcast.nodeId !== 0 && mcast.systemFrom === mcast.nodeId);
      return 'mcast';
    }
    case PacketType.mergeDetect: {
      const reason = decodeMergeDetect(view, 0, length, mergeDetect);
      if (reason !== undefined) return reason;
      sane(mergeDetect.ringSequence);
      if (!isDirectAck(view, 0, length))
        return decodeGapReport(view, 0, length) ? 'gap report' : 'merge detect';
      decodeDirectAck(view, 0, directAck);
      if (directAck.position !== -1) sane(directAck.position);
      return 'direct ack';
    }
    case PacketType.join: {
      const { join, reason } = decodeJoin(view, 0, length);
      if (reason !== undefined) return reason;
      sane(join.ringSequence);
      assert.ok(join.proc.length <= MAX_NODES && join.failed.length <= MAX_NODES && !join.proc.includes(0));
      return 'join';
    }
    case PacketType.commitToken: {
      const { token: commit, reason } = decodeCommitToken(view, 0, length);
      if (reason !== undefined) return reason;
      sane(commit.ringSequence);
      assert.ok(commit.members.length <= MAX_NODES && commit.membIndex <= commit.members.length);
      return 'commit token';
    }
    case PacketType.holdCancel: {
      const notice = noticeOf(view, 0, length);
      if (notice === Notice.ping || notice === Notice.pong) return ping(view);
      if (notice === Notice.renewal || notice === Notice.grant || notice === Notice.reservation) {
        const fields = decodeTimedNotice(view, 0, length);
        assert.ok(fields === undefined || Object.values(fields).every(Number.isFinite));
        return fields === undefined ? 'notice_malformed' : 'timed notice';
      }
      const reason = decodeHoldCancel(view, 0, length, holdCancel);
      if (reason !== undefined) return reason;
      sane(holdCancel.ringSequence);
      return 'hold cancel';
    }
    default:
      return type;
  }
}

function ping(view: DataView): string {
  const decoded = decodePing(view, 0, view.byteLength);
  if (decoded === undefined) return 'ping_malformed';
  sane(decoded.ringSequence);
  const { accusations } = decoded;
  assert.ok(
    accusations.length <= MAX_NODES && accusations.every(({ missedPercent }) => missedPercent <= 100),
  );
  return 'ping';
}

const packetMutator = new Mutator();
const packetMaterial: Material = {
  seeds: [...captured, ...extensions],
  fields: packetFields,
  numbers: [1, 2, 3],
};

export const packets: Target = decoder({
  name: 'packets',
  about: 'packets of all six types, either byte order, to their decoders',
  inputs: 30_000_000,
  expected: ['ping', 'ping_malformed', 'direct ack', 'gap report'],
  generate: (random) => packetMutator.next(random, packetMaterial),
  decode,
});

const SENDERS = 4;
const groupMutator = new Mutator();
const groupMaterial: Material = { seeds: payloads };
/** Offsets in a payload of the number under which its last message continues, and of the number that its first message continues. */
const FRAGMENTED_AT = 4;
const CONTINUATION_AT = 5;
const intact = new Mutator();

/** Changes break the lengths in most packets, so every second payload gets only other numbers of fragments. */
function payloadFrom(random: Prng): Uint8Array {
  if (random.chance(0.5)) return groupMutator.next(random, groupMaterial);
  const payload = intact.copy(random.pick(payloads));
  payload[FRAGMENTED_AT] = random.below(3);
  payload[CONTINUATION_AT] = random.below(3);
  return payload;
}

export const groups: Target = {
  name: 'groups',
  about: 'payloads of messages to the process-group layer, which puts them together',
  inputs: 6_000_000,
  length: 64,
  stateless: false,
  play(source) {
    const memberships = new Groups();
    let heard = 0;
    memberships.join('a', (_, bytes, offset, length) => (heard += length > 0 ? bytes.getUint8(offset) : 0));
    const assembler = new Assembler((from, bytes, offset, length) => {
      assert.ok(
        offset >= 0 && length >= 0 && offset + length <= bytes.byteLength,
        'delivered what is not there',
      );
      memberships.dispatch(from, bytes, offset, length);
    });
    for (;;) {
      const payload = source.next(payloadFrom);
      if (payload === undefined) return;
      const began = source.now();
      const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
      const from = 1 + (payload.length % SENDERS);
      const reason = assembler.receive(from, view, 0, payload.length);
      source.took(source.now() - began, reason ?? 'taken');
    }
  },
};
