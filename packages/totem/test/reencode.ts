import assert from 'node:assert/strict';
import {
  DirectAck,
  HoldCancel,
  MCAST_ENCAPSULATED,
  MCAST_SIZE,
  McastHeader,
  MergeDetect,
  OrfToken,
  PacketType,
  checkHeader,
  commitTokenSize,
  decodeCommitToken,
  decodeDirectAck,
  decodeGapReport,
  decodeHoldCancel,
  decodeJoin,
  decodeMcastHeader,
  decodeMergeDetect,
  decodeOrfToken,
  encodeCommitToken,
  encodeCrashLeave,
  encodeDirectAck,
  encodeGapReport,
  encodeHoldCancel,
  encodeJoin,
  encodeMcastHeader,
  encodeMergeDetect,
  encodeOrfToken,
  isDirectAck,
  encodedJoinSize,
} from '@coterie/totem/internal';
import type { DropReason } from '@coterie/totem/internal';
import { encodeNotice, Notice, noticeOf } from '../dist/wire/notice.js';
import { decodePing, encodePing } from '../dist/wire/ping.js';
import { decodeTimedNotice, encodeTimedNotice } from '../dist/wire/timed-notice.js';

/** Decodes the packet and encodes it again. Returns the bytes, or the reason why the packet is refused. */
export function reencode(packet: Uint8Array): Uint8Array | DropReason {
  const from = new DataView(packet.buffer, packet.byteOffset, packet.length);
  const type = checkHeader(from, 0, packet.length);
  if (typeof type === 'string') return type;
  switch (type) {
    case PacketType.orfToken:
      return viaObject(packet, from, new OrfToken(), decodeOrfToken, encodeOrfToken);
    case PacketType.mcast:
      return reencodeMcast(packet, from);
    case PacketType.mergeDetect: {
      if (isDirectAck(from, 0, packet.length)) return reencodeDirectAck(packet, from);
      const report = decodeGapReport(from, 0, packet.length);
      return viaObject(packet, from, new MergeDetect(), decodeMergeDetect, (head, into, offset) =>
        report ? encodeGapReport(head, report, into, offset) : encodeMergeDetect(head, into, offset),
      );
    }
    case PacketType.join: {
      const { join, reason } = decodeJoin(from, 0, packet.length);
      if (reason !== undefined) return reason;
      if (join.crashed) return Buffer.from(encodeCrashLeave(join.systemFrom, join.ringSequence));
      return encoded(encodedJoinSize(join), (into) => encodeJoin(join, into, 0));
    }
    case PacketType.commitToken: {
      const { token, reason } = decodeCommitToken(from, 0, packet.length);
      if (reason !== undefined) return reason;
      return encoded(commitTokenSize(token.members.length, token), (into) =>
        encodeCommitToken(token, into, 0),
      );
    }
    case PacketType.holdCancel:
      return reencodeHoldCancel(packet, from);
  }
}

/** Are the packets the same, except for target_nodeid, where corosync sends garbage? */
export function samePacket(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(withoutTarget(a), withoutTarget(b)) === 0;
}

function withoutTarget(packet: Uint8Array): Buffer {
  const copy = Buffer.from(packet);
  copy.fill(0, 9, 13);
  return copy;
}

type Decode<T> = (view: DataView, offset: number, length: number, into: T) => DropReason | undefined;
type Encode<T> = (value: T, view: DataView, offset: number) => number;

function viaObject<T>(
  packet: Uint8Array,
  from: DataView,
  object: T,
  decode: Decode<T>,
  encode: Encode<T>,
): Uint8Array | DropReason {
  const reason = decode(from, 0, packet.length, object);
  return reason ?? encoded(undefined, (into) => encode(object, into, 0));
}

function reencodeMcast(packet: Uint8Array, from: DataView): Uint8Array | DropReason {
  const header = new McastHeader();
  const reason = decodeMcastHeader(from, 0, packet.length, header);
  if (reason !== undefined) return reason;
  const payload = packet.subarray(MCAST_SIZE);
  const inside = header.encapsulated === MCAST_ENCAPSULATED ? reencode(payload) : payload;
  if (typeof inside === 'string') return inside;
  const head = encoded(MCAST_SIZE, (into) => encodeMcastHeader(header, into, 0));
  return Buffer.concat([head, inside]);
}

function reencodeDirectAck(packet: Uint8Array, from: DataView): Uint8Array | DropReason {
  const ack = new DirectAck();
  decodeDirectAck(from, 0, ack);
  return viaObject(packet, from, ack, decodeMergeDetect, encodeDirectAck);
}

function reencodeHoldCancel(packet: Uint8Array, from: DataView): Uint8Array | DropReason {
  const cancel = new HoldCancel();
  const reason = decodeHoldCancel(from, 0, packet.length, cancel);
  if (reason !== undefined) return reason;
  const notice = noticeOf(from, 0, packet.length);
  const ping = decodePing(from, 0, packet.length);
  const fields = decodeTimedNotice(from, 0, packet.length);
  return encoded(undefined, (into) => {
    if (notice === Notice.disk || notice === Notice.keepalive)
      return encodeNotice(notice, cancel.nodeId, into, 0);
    if ((notice === Notice.ping || notice === Notice.pong) && ping !== undefined)
      return encodePing(notice, cancel.nodeId, ping, into, 0);
    if (
      (notice === Notice.renewal || notice === Notice.grant || notice === Notice.reservation) &&
      fields !== undefined
    )
      return encodeTimedNotice(notice, cancel.nodeId, fields, into, 0);
    return encodeHoldCancel(cancel, into, 0);
  });
}

/** The bytes that `encode` writes into memory that holds other bytes. */
function encoded(expectedSize: number | undefined, encode: (into: DataView) => number): Uint8Array {
  const bytes = new Uint8Array(0x4000).fill(0xee);
  const size = encode(new DataView(bytes.buffer));
  if (expectedSize !== undefined) assert.equal(size, expectedSize);
  assert.equal(bytes[size], 0xee, 'wrote behind its end');
  return bytes.slice(0, size);
}
