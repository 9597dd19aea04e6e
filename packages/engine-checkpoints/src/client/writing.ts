import { empty, type Infer } from '@coterie/sdk';
import { withEffect, type CallOptions } from '@coterie/sdk/client';
import * as wire from '../wire.js';
import { CheckpointsRequest, MAX_PIECE, WriteFlag } from '../wire.js';
import type { OpenTable } from './handle.js';

/** A write, with the whole value. */
export type Write = Omit<Infer<typeof wire.Write>, 'table' | 'offset'>;

/** Bytes of the longest value that is pipelined. The daemon's memory limit does not count what is on its way. */
const PIPELINED = 16 * 1024;

/** Writes an entry, piece by piece if it is long. Returns its version. */
export function write(table: OpenTable, request: Write, call: CallOptions): Promise<number> {
  const { session } = table;
  // Concurrent writes of a program then share a rotation of the token, and an fsync.
  const pipelined = request.data.length <= PIPELINED;
  if (request.data.length <= MAX_PIECE) return send(table, request, 0, { pipelined, ...call });
  const next = (): Promise<number> => upload(table, request, call);
  const own = session.upload?.then(next, next) ?? next();
  session.upload = own;
  return own;
}

async function upload(table: OpenTable, request: Write, call: CallOptions): Promise<number> {
  const { key, data, flags } = request;
  const more = { ...request, flags: flags | WriteFlag.more };
  const last = Math.floor((data.length - 1) / MAX_PIECE) * MAX_PIECE;
  let at = 0;
  try {
    const room = { table: table.id, size: data.length, key };
    await table.connection.call(CheckpointsRequest.room, wire.Room, room, empty, call);
    for (; at < last; at += MAX_PIECE)
      await send(table, { ...more, data: data.subarray(at, at + MAX_PIECE) }, at, call);
    return await send(table, { ...request, data: data.subarray(last) }, last, call);
  } catch (error) {
    // The pieces count against the memory limit of all nodes.
    if (at > 0) send(table, { ...more, data: data.subarray(0, 0) }, 0, {}).catch(() => undefined);
    // Only the last piece changes the entry.
    throw at < last && error !== call.signal?.reason ? withEffect(error, false) : error;
  }
}

async function send(
  { connection, id }: OpenTable,
  { ifVersion, expires, flags, key, data }: Write,
  offset: number,
  call: CallOptions,
): Promise<number> {
  const message = { table: id, ifVersion, expires, offset, flags, key, data };
  return (await connection.call(CheckpointsRequest.write, wire.Write, message, wire.Version, call)).version;
}
