import type { NodeId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';
import { MAX_NODES, PacketType, headerNodeId, writeHeader } from './header.js';
import { RING_ID_SIZE, readRingSequence, writeRing } from './ring-id.js';

const FIXED_SIZE = 41;
const ENTRY_SIZE = RING_ID_SIZE + 12;
/** The letters `Fail`, which precede the failure timeout. */
const FAILURE_MARK = 0x6c696146;
const FAILURE_SIZE = 8;
/** The letters `Slow`, which precede the token timeout in 16 bits. */
const ADAPTIVE_MARK = 0x776f6c53;
const ADAPTIVE_SIZE = 6;
/** The letters `Time`, which precede the {@link Timeouts}. They follow the other additions. */
const TIMEOUTS_MARK = 0x656d6954;
const TIMEOUTS_SIZE = 16;
/** The longest timer there is, in milliseconds. */
export const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The configured timeouts that determine a lease, in milliseconds. */
export interface Timeouts {
  readonly token: number;
  readonly consensus: number;
  /** The timeout that `heartbeat_failures_allowed` sets, or {@link MAX_TIMEOUT_MS} without that setting. */
  readonly heartbeat: number;
}

/**
 * Describes which messages of its old ring a member has. All fields are 0 until the commit token has visited that
 * member.
 */
export interface CommitEntry {
  representative: NodeId;
  ringSequence: number;
  aru: number;
  highDelivered: number;
  /** 1 if the member has every message of its old ring that is known to exist. */
  receivedFlag: number;
}

/** The token that forms a ring (memb_commit_token). Each member records which messages of its old ring it has. */
export interface CommitToken {
  /** The node that forwarded it. */
  nodeId: NodeId;
  tokenSeq: number;
  /** The ring being formed; the representative is its first member. */
  representative: NodeId;
  ringSequence: number;
  /** Unused. */
  retransFlag: number;
  /** The number of members that have filled in their entry. */
  membIndex: number;
  /** The members in the order in which tokens travel, beginning with the representative. There is at least one. */
  readonly members: readonly NodeId[];
  /** One entry for each member, in the same order. */
  readonly entries: readonly CommitEntry[];
  /**
   * Coterie's extension after the entries, in milliseconds. 0 or absent means none. Other nodes forward the token
   * without it.
   */
  failureTimeout?: number;
  /** The longest token timeout that a member needs. It takes the place of the failure timeout if there is none. */
  adaptiveToken?: number;
  /** The longest timeouts of the members that have voted. Absent if one of them has not. */
  timeouts?: Timeouts | undefined;
}

type Additions = Pick<CommitToken, 'failureTimeout' | 'adaptiveToken' | 'timeouts'>;

export type DecodedCommitToken =
  | { readonly token: CommitToken; readonly reason?: never }
  | { readonly token?: never; readonly reason: DropReason };

/** The size of a commit token in bytes. */
export function commitTokenSize(memberCount: number, additions: Additions = {}): number {
  const { failureTimeout = 0, adaptiveToken = 0, timeouts } = additions;
  const addition = failureTimeout > 0 ? FAILURE_SIZE : adaptiveToken > 0 ? ADAPTIVE_SIZE : 0;
  return FIXED_SIZE + (4 + ENTRY_SIZE) * memberCount + addition + (timeouts ? TIMEOUTS_SIZE : 0);
}

/** Reads a packet that `checkHeader` says is a commit token. */
export function decodeCommitToken(view: DataView, offset: number, length: number): DecodedCommitToken {
  if (length < FIXED_SIZE) return { reason: 'commit_short' };
  const count = view.getUint32(offset + 37, true);
  if (count === 0 || count > MAX_NODES) return { reason: 'commit_count' };
  if (length < commitTokenSize(count)) return { reason: 'commit_short' };

  const members: NodeId[] = [];
  const entries: CommitEntry[] = [];
  for (let i = 0; i < count; i++) {
    members.push(view.getUint32(offset + FIXED_SIZE + 4 * i, true));
    entries.push(readEntry(view, offset + FIXED_SIZE + 4 * count + ENTRY_SIZE * i));
  }
  const token: CommitToken = {
    nodeId: headerNodeId(view, offset),
    tokenSeq: view.getUint32(offset + 13, true),
    representative: view.getUint32(offset + 17, true),
    ringSequence: readRingSequence(view, offset + 21),
    retransFlag: view.getUint32(offset + 29, true),
    membIndex: view.getInt32(offset + 33, true),
    members,
    entries,
  };
  const end = commitTokenSize(count);
  if (length >= end + FAILURE_SIZE && view.getUint32(offset + end, true) === FAILURE_MARK)
    token.failureTimeout = view.getUint32(offset + end + 4, true);
  if (length >= end + ADAPTIVE_SIZE && view.getUint32(offset + end, true) === ADAPTIVE_MARK)
    token.adaptiveToken = view.getUint16(offset + end + 4, true);
  const at = commitTokenSize(count, token);
  if (length >= at + TIMEOUTS_SIZE && view.getUint32(offset + at, true) === TIMEOUTS_MARK) {
    const read = (field: number): number =>
      Math.min(view.getUint32(offset + at + field, true), MAX_TIMEOUT_MS);
    token.timeouts = { token: read(4), consensus: read(8), heartbeat: read(12) };
  }
  const reason = checkCommitToken(token);
  return reason === undefined ? { token } : { reason };
}

function readEntry(view: DataView, offset: number): CommitEntry {
  return {
    representative: view.getUint32(offset, true),
    ringSequence: readRingSequence(view, offset + 4),
    aru: view.getUint32(offset + 12, true),
    highDelivered: view.getUint32(offset + 16, true),
    receivedFlag: view.getUint32(offset + 20, true),
  };
}

function checkCommitToken(token: CommitToken): DropReason | undefined {
  const { members, membIndex } = token;
  if (token.nodeId === 0) return 'node_id';
  if (token.ringSequence < 0 || token.entries.some((entry) => entry.ringSequence < 0)) return 'ring_seq';
  if (membIndex < 0 || membIndex > members.length) return 'commit_index';
  if (members.includes(0) || new Set(members).size < members.length) return 'commit_order';
  if (token.representative !== members[0]) return 'commit_representative';
  return undefined;
}

/** Writes the packet and returns its size. */
export function encodeCommitToken(token: CommitToken, view: DataView, offset: number): number {
  const { members, entries, failureTimeout = 0, adaptiveToken = 0, timeouts } = token;
  writeHeader(view, offset, PacketType.commitToken, 0, token.nodeId);
  view.setUint32(offset + 13, token.tokenSeq, true);
  writeRing(view, offset + 17, token.representative, token.ringSequence);
  view.setUint32(offset + 29, token.retransFlag, true);
  view.setInt32(offset + 33, token.membIndex, true);
  view.setUint32(offset + 37, members.length, true);
  for (let i = 0; i < members.length; i++) {
    view.setUint32(offset + FIXED_SIZE + 4 * i, members[i]!, true);
    writeEntry(view, offset + FIXED_SIZE + 4 * members.length + ENTRY_SIZE * i, entries[i]!);
  }
  const end = offset + commitTokenSize(members.length);
  if (failureTimeout > 0) {
    view.setUint32(end, FAILURE_MARK, true);
    view.setUint32(end + 4, failureTimeout, true);
  } else if (adaptiveToken > 0) {
    view.setUint32(end, ADAPTIVE_MARK, true);
    view.setUint16(end + 4, adaptiveToken, true);
  }
  const size = commitTokenSize(members.length, token);
  if (timeouts !== undefined) {
    const at = offset + size - TIMEOUTS_SIZE;
    view.setUint32(at, TIMEOUTS_MARK, true);
    view.setUint32(at + 4, timeouts.token, true);
    view.setUint32(at + 8, timeouts.consensus, true);
    view.setUint32(at + 12, timeouts.heartbeat, true);
  }
  return size;
}

function writeEntry(view: DataView, offset: number, entry: CommitEntry): void {
  writeRing(view, offset, entry.representative, entry.ringSequence);
  view.setUint32(offset + 12, entry.aru, true);
  view.setUint32(offset + 16, entry.highDelivered, true);
  view.setUint32(offset + 20, entry.receivedFlag, true);
}
