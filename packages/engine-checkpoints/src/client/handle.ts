import { empty, type Infer } from '@coterie/sdk';
import { isLost, retry, unlessAborted, withEffect, type Channel, type Connection } from '@coterie/sdk/client';
import * as wire from '../wire.js';
import { CheckpointsRequest, NEVER } from '../wire.js';
import type { Session } from './session.js';

/** How a table is opened, on each connection. */
export interface Terms {
  readonly name: string;
  /** Some of {@link wire.OpenFlag}. */
  readonly flags: number;
  /** If this is undefined, the default applies. */
  readonly keepFor: number | undefined;
}

/** A table on one connection. */
export interface OpenTable {
  readonly connection: Connection;
  readonly session: Session;
  readonly id: number;
}

export function openOn(
  connection: Connection,
  { name, flags, keepFor }: Terms,
): Promise<Infer<typeof wire.Opened>> {
  const limits = { size: 0, valueSize: 0, keySize: 0, entries: 0, flags: 0 };
  const request = { limits, keepFor: keepFor ?? NEVER, flags, name: Buffer.from(name) };
  return connection.call(CheckpointsRequest.open, wire.Open, request, wire.Opened);
}

/**
 * A program's use of a table. The daemon closes the table with each lost connection, so this opens it again, by name.
 */
export class Handle {
  private reopening: { readonly connection: Connection; readonly table: Promise<OpenTable> } | undefined;

  /** @param handles those of the client that are open */
  constructor(
    readonly channel: Channel<Session>,
    readonly terms: Terms,
    private table: OpenTable,
    private readonly handles: Set<Handle>,
  ) {
    handles.add(this);
  }

  /** As `Channel.read`. TRY_AGAIN is retried for ten seconds. */
  read<T>(exchange: (table: OpenTable) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return retry(() => this.channel.read(this.opened(exchange, signal), signal), { signal });
  }

  /** As `Channel.write`. TRY_AGAIN is retried for ten seconds. */
  write<T>(exchange: (table: OpenTable) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return retry(() => this.channel.write(this.opened(exchange, signal), signal), { signal });
  }

  async close(): Promise<void> {
    await this.reopening?.table.catch(() => undefined);
    this.handles.delete(this);
    const { connection, id } = this.table;
    try {
      await retry(() => connection.call(CheckpointsRequest.close, wire.Table, { table: id }, empty));
    } catch (error) {
      // The table was closed with the connection.
      if (!isLost(error)) throw error;
    }
  }

  private opened<T>(
    exchange: (table: OpenTable) => Promise<T>,
    signal: AbortSignal | undefined,
  ): (connection: Connection, session: Session) => Promise<T> {
    return (connection, session) => {
      if (this.table.connection === connection) return exchange(this.table);
      // No table has the id 0, so the daemon answers BAD_HANDLE, as it does after a close on the same connection.
      if (!this.handles.has(this)) return exchange({ connection, session, id: 0 });
      if (this.reopening?.connection !== connection) {
        this.reopening = { connection, table: this.reopen(connection, session) };
        this.reopening.table.catch(() => undefined);
      }
      return unlessAborted(this.reopening.table, signal).then(exchange);
    };
  }

  private async reopen(connection: Connection, session: Session): Promise<OpenTable> {
    try {
      return (this.table = { connection, session, id: (await openOn(connection, this.terms)).table });
    } catch (error) {
      if (this.reopening?.connection === connection) this.reopening = undefined;
      throw withEffect(error, false);
    }
  }
}
