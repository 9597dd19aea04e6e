/** The packets of kronosnet 1.x before they are sealed (libknet: onwire.h). Numbers are big-endian. */

export const VERSION = 1;

export const PacketKind = {
  data: 0,
  ping: 0x81,
  pong: 0x82,
  probe: 0x83,
  probeReply: 0x84,
  greeting: 0xc0,
} as const;

/** The size in bytes of the header of a data packet. */
export const DATA_HEADER = 14;
export const GREETING_HEADER = 6;
export const PING_SIZE = 26;
/** The size in bytes of a reply to an MTU probe. The rest of a probe is padding. */
export const PROBE_SIZE = 9;
export const MAX_FRAME_BYTES = 65_536;
/** The maximum number of fragments of a frame. libknet refuses more since version 1.35. */
export const MAX_FRAGMENTS = 254;

/** The offsets of the fields of a data packet. */
export const DataField = { number: 6, compression: 8, toAll: 10, count: 11, part: 12, channel: 13 } as const;

/** The offset of the time in a ping. The pong returns these 16 bytes unchanged. */
const TIME = 7;
/**
 * Coterie's timestamp has 8 bytes. The other 8 may have {@link TAGGED} and a cluster's tag. libknet has nanoseconds
 * there, which never match that mark.
 */
const TAG_MARK = TIME + 8;
const TAG = TAG_MARK + 4;
const TAGGED = 0xffff;
const PING_NUMBER = 23;
const REGULAR = 25;
const PROBED_SIZE = 7;

const time = new Float64Array(1);
const timeBytes = new Uint8Array(time.buffer);

/** Checks version, kind and size of a packet. Returns what is wrong with it, or undefined. */
export function faultOf(
  bytes: Uint8Array,
  offset: number,
  length: number,
): 'short' | 'version' | 'kind' | undefined {
  if (length < PROBE_SIZE) return 'short';
  if (bytes[offset] !== VERSION) return 'version';
  switch (bytes[offset + 1]) {
    case PacketKind.data:
      return length > DATA_HEADER ? undefined : 'short';
    case PacketKind.ping:
    case PacketKind.pong:
      return length >= PING_SIZE ? undefined : 'short';
    case PacketKind.probe:
    case PacketKind.probeReply:
      return undefined;
    default:
      return 'kind';
  }
}

export function readU16(bytes: Uint8Array, offset: number): number {
  return (bytes[offset]! << 8) | bytes[offset + 1]!;
}

function writeU16(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value >> 8;
  bytes[offset + 1] = value;
}

/** The node that a packet names as its sender. */
export function senderOf(bytes: Uint8Array, offset: number): number {
  return readU16(bytes, offset + 2);
}

/** The link that a ping, a probe or an answer names. */
export function linkOf(bytes: Uint8Array, offset: number): number {
  return bytes[offset + 6]!;
}

function writeStart(bytes: Uint8Array, offset: number, kind: number, sender: number): void {
  bytes[offset] = VERSION;
  bytes[offset + 1] = kind;
  writeU16(bytes, offset + 2, sender);
  writeU16(bytes, offset + 4, 0);
}

/** @param part the number of the fragment from 1 to `count`, or 0 if the packet has the whole frame */
export function writeDataHeader(
  bytes: Uint8Array,
  offset: number,
  sender: number,
  number: number,
  compression: number,
  toAll: boolean,
  count: number,
  part: number,
): void {
  writeStart(bytes, offset, PacketKind.data, sender);
  writeU16(bytes, offset + DataField.number, number);
  bytes[offset + DataField.compression] = compression;
  bytes[offset + 9] = 0;
  bytes[offset + DataField.toAll] = toAll ? 1 : 0;
  bytes[offset + DataField.count] = count;
  bytes[offset + DataField.part] = part;
  bytes[offset + DataField.channel] = 0;
}

/** @param number the number of the newest frame, or 0 before the first, which shows that this node has just started */
export function writePing(
  bytes: Uint8Array,
  offset: number,
  sender: number,
  link: number,
  now: number,
  number: number,
  regular: boolean,
): void {
  writeStart(bytes, offset, PacketKind.ping, sender);
  bytes[offset + 6] = link;
  time[0] = now;
  bytes.set(timeBytes, offset + TIME);
  bytes.fill(0, offset + TIME + timeBytes.length, offset + PING_NUMBER);
  writeU16(bytes, offset + PING_NUMBER, number);
  bytes[offset + REGULAR] = regular ? 1 : 0;
}

/** The FNV-1a hash of a cluster's name. */
export function clusterTag(name: string): number {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(name)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}

/** Adds the tag of its cluster to a ping. */
export function writeTag(bytes: Uint8Array, offset: number, tag: number): void {
  writeU16(bytes, offset + TAG_MARK, TAGGED);
  writeU16(bytes, offset + TAG_MARK + 2, TAGGED);
  writeU16(bytes, offset + TAG, tag >>> 16);
  writeU16(bytes, offset + TAG + 2, tag & 0xffff);
}

/** Returns undefined if the ping has no cluster tag. */
export function tagOf(bytes: Uint8Array, offset: number): number | undefined {
  if (readU16(bytes, offset + TAG_MARK) !== TAGGED || readU16(bytes, offset + TAG_MARK + 2) !== TAGGED)
    return undefined;
  return readU16(bytes, offset + TAG) * 0x1_0000 + readU16(bytes, offset + TAG + 2);
}

/** When this node sent the ping that a pong answers. */
export function pingedAt(bytes: Uint8Array, offset: number): number {
  for (let i = 0; i < timeBytes.length; i++) timeBytes[i] = bytes[offset + TIME + i]!;
  return time[0]!;
}

export function pingNumber(bytes: Uint8Array, offset: number): number {
  return readU16(bytes, offset + PING_NUMBER);
}

/** Returns whether a ping is a periodic one. The others only announce the frame number. */
export function isRegular(bytes: Uint8Array, offset: number): boolean {
  return bytes[offset + REGULAR] !== 0;
}

/** @param size the size in bytes of the IP packet @param length the size in bytes of the probe, with its padding */
export function writeProbe(
  bytes: Uint8Array,
  offset: number,
  sender: number,
  link: number,
  size: number,
  length: number,
): void {
  writeStart(bytes, offset, PacketKind.probe, sender);
  bytes[offset + 6] = link;
  // Any byte order will do, because only the sender of a probe reads this field of the reply.
  writeU16(bytes, offset + PROBED_SIZE, size);
  bytes.fill(0, offset + PROBE_SIZE, offset + length);
}

/** The size that the reply to a probe of this node confirms. */
export function probedSize(bytes: Uint8Array, offset: number): number {
  return readU16(bytes, offset + PROBED_SIZE);
}

/** Answers a ping or a probe: copies its first `length` bytes, with the next kind and this node as the sender. */
export function writeAnswer(
  bytes: Uint8Array,
  offset: number,
  sender: number,
  asked: Uint8Array,
  askedOffset: number,
  length: number,
): void {
  for (let i = 0; i < length; i++) bytes[offset + i] = asked[askedOffset + i]!;
  bytes[offset + 1]!++;
  writeU16(bytes, offset + 2, sender);
}
