import { CsError, empty, type Infer } from '@coterie/sdk';
import { unless, type CallOptions, type Connection } from '@coterie/sdk/client';
import * as wire from '../wire.js';
import { CheckpointsRequest, MAX_PIECE } from '../wire.js';
import type { OpenTable } from './handle.js';

/** An entry as the daemon sends it. */
export type Found = Infer<typeof wire.Entry>;

const NO_BYTES = new Uint8Array(0);
const CURRENT = Uint8Array.of(wire.MUST_BE_CURRENT);

/** @throws ServiceError TRY_AGAIN if other nodes may have changed the table without this one */
export async function mustBeCurrent(table: OpenTable): Promise<void> {
  await piece(table, NO_BYTES, 0, 0, {}, true);
}

/**
 * Reads an entry from this node's copy, piece by piece if it is long.
 * @param current whether to throw as {@link mustBeCurrent} does
 */
export async function read(
  table: OpenTable,
  key: Uint8Array,
  call: CallOptions,
  current = false,
): Promise<Found | undefined> {
  for (;;) {
    const first = await piece(table, key, 0, MAX_PIECE, call, current);
    if (first === undefined || isWhole(first)) return first;
    const pieces = [first.data];
    let size = first.data.length;
    while (size < first.size) {
      const next = await piece(table, key, size, MAX_PIECE, call);
      if (next?.version !== first.version) break;
      pieces.push(next.data);
      size += next.data.length;
    }
    if (size === first.size) return { ...first, data: Buffer.concat(pieces) };
  }
}

/**
 * A linearizable read. A barrier before the read makes it recent. But the node may have applied later writes by then,
 * which a partition can still undo. So unless the entry was there before that barrier, a second one confirms it.
 */
export async function readFresh(
  table: OpenTable,
  key: Uint8Array,
  call: CallOptions,
): Promise<Found | undefined> {
  const barrier = (): Promise<undefined> =>
    table.connection.call(CheckpointsRequest.catchUp, empty, undefined, empty, call);
  const before = await piece(table, key, 0, 0, call);
  await barrier();
  const found = await read(table, key, call);
  if (found === undefined || found.version !== before?.version) await barrier();
  return found;
}

/** The entries of a list. Long values are missing: see {@link isWhole}. */
export async function* listed(
  connection: Connection,
  list: number,
  call: CallOptions,
): AsyncGenerator<Found, void> {
  for (;;) {
    const answer = connection.call(CheckpointsRequest.next, wire.ListId, { list }, wire.Entries, call);
    const entries = await unless([], [CsError.NO_SECTIONS], answer);
    if (entries.length === 0) return;
    yield* entries;
  }
}

export function isWhole({ size, data }: Found): boolean {
  return data.length === size;
}

/** A string with one character for each byte of the key: C programs may write keys that are not UTF-8. */
export function idOf({ key }: Pick<Found, 'key'>): string {
  return Buffer.from(key).toString('latin1');
}

function piece(
  { connection, id }: OpenTable,
  key: Uint8Array,
  offset: number,
  size: number,
  call: CallOptions,
  current = false,
): Promise<Found | undefined> {
  const answer = connection.call(
    CheckpointsRequest.read,
    wire.GuardedRead,
    { table: id, offset, size, key, guard: current ? CURRENT : NO_BYTES },
    wire.Entry,
    call,
  );
  return unless(undefined, [CsError.NOT_EXIST], answer);
}
