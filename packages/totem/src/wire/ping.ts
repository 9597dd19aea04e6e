import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from './header.js';
import { encodeNotice, type Notice } from './notice.js';
import { readRingSequence, writeRingSequence } from './ring-id.js';

const FIXED_SIZE = 49;
const ENTRY_SIZE = 8;
/** The flags in the byte after the entries. */
const EXEMPT = 1;
/** It is part of the format that this is always sent together with `EXEMPT`. */
const LACKS_VOTE = 2;

export const Flag = {
  /** The sender suspects the node. */
  suspected: 1,
  /** A majority does. */
  quarantined: 2,
  /** The sender waits for the node's LEAVE. */
  awaited: 4,
  /** The quarantine ends as soon as the node answers its pings. */
  untilAnswered: 8,
} as const;

export interface Accusation {
  readonly node: NodeId;
  readonly flags: number;
  readonly missedPercent: number;
  readonly outages: number;
}

/** A ping, or its answer, which has no accusations. */
export interface Ping {
  /** Differs with each start of the sender. */
  readonly incarnation: number;
  readonly round: number;
  readonly ringSequence: number;
  readonly accusations: readonly Accusation[];
  /** Whether the sender must not be quarantined, because it could then not replace a failed node. */
  readonly isExempt: boolean;
  /** Whether the sender is not exempt, but needs the ring to get its vote. */
  readonly lacksVote: boolean;
}

export function pingSize(accusations: number): number {
  return entryOffset(accusations) + 1;
}

function entryOffset(index: number): number {
  return FIXED_SIZE + ENTRY_SIZE * index;
}

/** Returns undefined for a malformed packet. */
export function decodePing(view: DataView, offset: number, length: number): Ping | undefined {
  if (length < FIXED_SIZE) return undefined;
  const ringSequence = readRingSequence(view, offset + 37);
  const count = view.getUint32(offset + 45, true);
  if (ringSequence < 0 || count > MAX_NODES || length < entryOffset(count)) return undefined;
  const accusations: Accusation[] = [];
  for (let at = offset + FIXED_SIZE; accusations.length < count; at += ENTRY_SIZE) {
    accusations.push({
      node: view.getUint32(at, true),
      flags: view.getUint8(at + 4),
      missedPercent: Math.min(100, view.getUint8(at + 5)),
      outages: view.getUint16(at + 6, true),
    });
  }
  const incarnation = view.getUint32(offset + 29, true);
  const flags = length >= pingSize(count) ? view.getUint8(offset + entryOffset(count)) : 0;
  const lacksVote = (flags & LACKS_VOTE) !== 0;
  const isExempt = !lacksVote && (flags & EXEMPT) !== 0;
  return {
    incarnation,
    round: view.getUint32(offset + 33, true),
    ringSequence,
    accusations,
    isExempt,
    lacksVote,
  };
}

/** Writes the packet and returns its size. */
export function encodePing(notice: Notice, from: NodeId, ping: Ping, view: DataView, offset: number): number {
  encodeNotice(notice, from, view, offset);
  view.setUint32(offset + 29, ping.incarnation, true);
  view.setUint32(offset + 33, ping.round, true);
  writeRingSequence(view, offset + 37, ping.ringSequence);
  view.setUint32(offset + 45, ping.accusations.length, true);
  ping.accusations.forEach(({ node, flags, missedPercent, outages }, i) => {
    const at = offset + entryOffset(i);
    view.setUint32(at, node, true);
    view.setUint8(at + 4, flags);
    view.setUint8(at + 5, missedPercent);
    view.setUint16(at + 6, Math.min(outages, 0xffff), true);
  });
  const flags = ping.isExempt ? EXEMPT : ping.lacksVote ? EXEMPT | LACKS_VOTE : 0;
  view.setUint8(offset + entryOffset(ping.accusations.length), flags);
  return pingSize(ping.accusations.length);
}
