import { CsError, type Client } from '@coterie/sdk';
import { Lists } from './lists.js';
import type { Table } from './table.js';
import type { Tables } from './tables.js';
import { WriteReplies, type Responder } from './write-replies.js';

/** What a program of this node uses. */
export interface Program {
  /** The tables that it has open, and how often. */
  readonly open: Map<number, number>;
  readonly lists: Lists;
  readonly writes: WriteReplies;
}

export function programOf(client: Client): Program {
  return (client.state ??= {
    open: new Map(),
    lists: new Lists(client),
    writes: new WriteReplies(client),
  }) as Program;
}

/** The table, if the program has it open. Otherwise the request is refused. */
export function openTable(
  tables: Tables,
  client: Client,
  request: number,
  id: number,
  reply: Responder = client,
): Table | undefined {
  const table = programOf(client).open.has(id) ? tables.get(id) : undefined;
  if (table === undefined) reply.respond(request, CsError.BAD_HANDLE);
  return table;
}
