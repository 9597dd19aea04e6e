import type { NodeId } from '@coterie/contract';
import type { DropReason } from './drop-reason.js';
import { MAX_NODES, PacketType, headerNodeId, writeHeader } from './header.js';
import { readRingSequence, writeRingSequence } from './ring-id.js';

const FIXED_SIZE = 33;
/** The letters `nlst`, which precede the list of unlisted nodes. corosync ignores the bytes after its own lists. */
const UNLISTED = 0x74736c6e;
/** The letters `nhrd`, which precede the list of unheard nodes. It follows that of the unlisted ones. */
const UNHEARD = 0x6472686e;
const LIST_HEADER = 8;
/** The letters `dead`, which follow the lists of a LEAVE that is sent for a dead daemon. */
const CRASHED = 0x64616564;
/** The letters `leas`, which follow all lists. */
const GRANTS_LEASES = 0x7361656c;
const MARK_SIZE = 4;

/** The membership that a node proposes, or the LEAVE of a node (memb_join). */
export interface Join {
  /** The id in the header: the sender, or 0 in a LEAVE. */
  readonly nodeId: NodeId;
  readonly systemFrom: NodeId;
  /** The nodes that the sender knows. A LEAVE names the nodes that stay. */
  readonly proc: readonly NodeId[];
  /** The nodes that the sender has declared failed. In a LEAVE the last one is the node that leaves. */
  readonly failed: readonly NodeId[];
  /** Sequence of the sender's current ring. */
  readonly ringSequence: number;
  /** Those of {@link failed} that are not in the sender's nodelist. Absent if there are none. */
  readonly unlisted?: readonly NodeId[];
  /** The live nodes of {@link proc} whose joins do not reach the sender. Absent early in a round. */
  readonly unheard?: readonly NodeId[];
  /** Says that the sender answers renewals of a lease. */
  readonly grantsLeases?: true;
  /** Marks a LEAVE that was prepared by a daemon which has since died. */
  readonly crashed?: true;
}

export type DecodedJoin =
  | { readonly join: Join; readonly reason?: never }
  | { readonly join?: never; readonly reason: DropReason };

/** The size in bytes of a join with lists of these lengths. */
export function joinSize(
  procCount: number,
  failedCount: number,
  unlistedCount = 0,
  unheardCount?: number,
): number {
  const unlisted = unlistedCount === 0 ? 0 : listSize(unlistedCount);
  const unheard = unheardCount === undefined ? 0 : listSize(unheardCount);
  return FIXED_SIZE + 4 * (procCount + failedCount) + unlisted + unheard;
}

export function encodedJoinSize({ proc, failed, unlisted, unheard, grantsLeases }: Join): number {
  return (
    joinSize(proc.length, failed.length, unlisted?.length, unheard?.length) + (grantsLeases ? MARK_SIZE : 0)
  );
}

function listSize(count: number): number {
  return LIST_HEADER + 4 * count;
}

/**
 * Reads a packet that `checkHeader` says is a join. It refuses what no honest node sends: lists that are too long, that
 * contain node 0 or that name a node twice, a join that does not name its sender, and a LEAVE for another node.
 */
export function decodeJoin(view: DataView, offset: number, length: number): DecodedJoin {
  if (length < FIXED_SIZE) return { reason: 'join_short' };
  const procCount = view.getUint32(offset + 17, true);
  const failedCount = view.getUint32(offset + 21, true);
  // Two checks, because the sum of the counts can overflow (CVE-2026-35092).
  if (procCount > MAX_NODES || failedCount > MAX_NODES) return { reason: 'join_count' };
  if (length < joinSize(procCount, failedCount)) return { reason: 'join_short' };

  const join: Join = {
    nodeId: headerNodeId(view, offset),
    systemFrom: view.getUint32(offset + 13, true),
    proc: readNodeIds(view, offset + FIXED_SIZE, procCount),
    failed: readNodeIds(view, offset + FIXED_SIZE + 4 * procCount, failedCount),
    ringSequence: readRingSequence(view, offset + 25),
  };
  const reason = checkJoin(join);
  if (reason !== undefined) return { reason };
  const end = joinSize(procCount, failedCount);
  if (join.nodeId === 0 && length >= end + MARK_SIZE && view.getUint32(offset + end, true) === CRASHED)
    return { join: { ...join, crashed: true } };
  return { join: withAdditions(join, view, offset + end, offset + length) };
}

/** Adds what follows corosync's lists. Other bytes after a join are ignored, as in corosync. */
function withAdditions(join: Join, view: DataView, offset: number, end: number): Join {
  if (offset === end) return join;
  const read = (mark: number, among: readonly NodeId[]): NodeId[] | undefined => {
    if (end - offset < LIST_HEADER || view.getUint32(offset, true) !== mark) return undefined;
    const count = view.getUint32(offset + 4, true);
    if (count > among.length || end - offset < listSize(count)) return undefined;
    const named = new Set(readNodeIds(view, offset + LIST_HEADER, count));
    offset += listSize(count);
    return among.filter((id) => named.has(id) && id !== join.systemFrom);
  };
  const unlisted = read(UNLISTED, join.failed) ?? [];
  const unheard = read(UNHEARD, join.proc);
  const grantsLeases = end - offset >= MARK_SIZE && view.getUint32(offset, true) === GRANTS_LEASES;
  return {
    ...join,
    ...(unlisted.length > 0 && { unlisted }),
    ...(unheard && { unheard }),
    ...(grantsLeases && { grantsLeases }),
  };
}

function readNodeIds(view: DataView, offset: number, count: number): NodeId[] {
  const ids: NodeId[] = [];
  for (let i = 0; i < count; i++) ids.push(view.getUint32(offset + 4 * i, true));
  return ids;
}

function checkJoin(join: Join): DropReason | undefined {
  const { nodeId, systemFrom, proc, failed } = join;
  if (join.ringSequence < 0) return 'ring_seq';
  if (proc.includes(0) || failed.includes(0)) return 'join_list_node_id';
  if (hasDuplicates(proc) || hasDuplicates(failed)) return 'join_duplicate';
  if (nodeId === 0) {
    return failed.at(-1) === systemFrom && !proc.includes(systemFrom) ? undefined : 'join_leave';
  }
  return nodeId === systemFrom && proc.includes(nodeId) ? undefined : 'join_sender';
}

function hasDuplicates(ids: readonly NodeId[]): boolean {
  return new Set(ids).size !== ids.length;
}

export function encodeJoin(join: Join, view: DataView, offset: number): number {
  const { proc, failed, unlisted = [], unheard } = join;
  writeHeader(view, offset, PacketType.join, 0, join.nodeId);
  view.setUint32(offset + 13, join.systemFrom, true);
  view.setUint32(offset + 17, proc.length, true);
  view.setUint32(offset + 21, failed.length, true);
  writeRingSequence(view, offset + 25, join.ringSequence);
  writeNodeIds(view, offset + FIXED_SIZE, proc);
  writeNodeIds(view, offset + FIXED_SIZE + 4 * proc.length, failed);
  if (unlisted.length > 0) writeList(view, offset + joinSize(proc.length, failed.length), UNLISTED, unlisted);
  if (unheard !== undefined)
    writeList(view, offset + joinSize(proc.length, failed.length, unlisted.length), UNHEARD, unheard);
  const size = encodedJoinSize(join);
  if (join.grantsLeases) view.setUint32(offset + size - MARK_SIZE, GRANTS_LEASES, true);
  return size;
}

function writeList(view: DataView, offset: number, mark: number, ids: readonly NodeId[]): void {
  view.setUint32(offset, mark, true);
  view.setUint32(offset + 4, ids.length, true);
  writeNodeIds(view, offset + LIST_HEADER, ids);
}

/**
 * Encodes the LEAVE to send if this node's daemon dies. It names no nodes that stay, because that list could be
 * outdated by then.
 */
export function encodeCrashLeave(me: NodeId, ringSequence: number): Uint8Array {
  const bytes = new Uint8Array(joinSize(0, 1) + MARK_SIZE);
  const view = new DataView(bytes.buffer);
  const end = encodeJoin({ nodeId: 0, systemFrom: me, proc: [], failed: [me], ringSequence }, view, 0);
  view.setUint32(end, CRASHED, true);
  return bytes;
}

function writeNodeIds(view: DataView, offset: number, ids: readonly NodeId[]): void {
  for (let i = 0; i < ids.length; i++) view.setUint32(offset + 4 * i, ids[i]!, true);
}
