import { CsError, Request, type Client, type Infer } from '@coterie/sdk';
import { openTable, programOf } from './program.js';
import { text } from './state-entry.js';
import type { Tables } from './tables.js';
import * as wire from './wire.js';
import { CheckpointsRequest, MAX_PIECE } from './wire.js';

/** The requests of the engine that read the tables of this node, and send nothing to the ring. */
export abstract class TableReader {
  abstract readonly tables: Tables;
  /** False if other nodes may have changed the tables without this one. */
  protected abstract get isCurrent(): boolean;

  @Request(CheckpointsRequest.status, wire.Table, { readOnly: true })
  status({ table }: Infer<typeof wire.Table>, client: Client): void {
    const found = openTable(this.tables, client, CheckpointsRequest.status, table);
    if (found === undefined) return;
    const { size, sections, record } = found;
    const { limits, keepFor, name } = record;
    const unlinked = name === undefined ? 1 : 0;
    const answer = { limits, keepFor, size, entries: sections.size, unlinked };
    client.respond(CheckpointsRequest.status, CsError.OK, wire.Status, answer);
  }

  @Request(CheckpointsRequest.read, wire.GuardedRead, { readOnly: true })
  read({ table, offset, size, key, guard }: Infer<typeof wire.GuardedRead>, client: Client): void {
    const found = openTable(this.tables, client, CheckpointsRequest.read, table);
    if (found === undefined) return;
    if (guard[0] === wire.MUST_BE_CURRENT && !this.isCurrent)
      return client.respond(CheckpointsRequest.read, CsError.TRY_AGAIN);
    const section = found.sections.get(text(key));
    if (section === undefined) return client.respond(CheckpointsRequest.read, CsError.NOT_EXIST);
    const { version, expires, updated, value } = section;
    const data = value.subarray(offset, offset + Math.min(size, MAX_PIECE));
    const answer = { version, expires, updated, size: value.length, key, data };
    client.respond(CheckpointsRequest.read, CsError.OK, wire.Entry, answer);
  }

  @Request(CheckpointsRequest.list, wire.List, { readOnly: true })
  list({ table, flags, prefix }: Infer<typeof wire.List>, client: Client): void {
    const found = openTable(this.tables, client, CheckpointsRequest.list, table);
    if (found === undefined) return;
    const watch = (flags & wire.ListFlag.watch) !== 0;
    const listed = programOf(client).lists.begin(found, prefix, watch);
    if (listed === undefined) client.respond(CheckpointsRequest.list, CsError.NO_RESOURCES);
    else client.respond(CheckpointsRequest.list, CsError.OK, wire.Listed, listed);
  }

  @Request(CheckpointsRequest.next, wire.ListId, { readOnly: true })
  next({ list }: Infer<typeof wire.ListId>, client: Client): void {
    const entries = programOf(client).lists.next(list);
    if (entries === undefined) client.respond(CheckpointsRequest.next, CsError.BAD_HANDLE);
    else if (entries.length === 0) client.respond(CheckpointsRequest.next, CsError.NO_SECTIONS);
    else client.respond(CheckpointsRequest.next, CsError.OK, wire.Entries, entries);
  }

  @Request(CheckpointsRequest.end, wire.ListId, { readOnly: true })
  end({ list }: Infer<typeof wire.ListId>, client: Client): void {
    const ended = programOf(client).lists.end(list);
    client.respond(CheckpointsRequest.end, ended ? CsError.OK : CsError.BAD_HANDLE);
  }
}
