import { CoterieError, type Infer } from '@coterie/sdk';
import { Channel, isLost, retry, type CallOptions, type Connections } from '@coterie/sdk/client';
import * as wire from '../wire.js';
import { ChangeKind, CheckpointsRequest } from '../wire.js';
import type { Decoder, Entry } from './entry.js';
import { openOn, type OpenTable, type Terms } from './handle.js';
import { idOf, isWhole, listed, read, type Found } from './reading.js';
import { CHECKPOINTS } from './session.js';

/** Events that may wait while a program reads what there is at first. */
const MAX_EVENTS = 100_000;

/** A change that a watch reports: either the new contents of an entry, or the deletion of a key. */
export type Change<T> =
  | ({ readonly kind: 'set'; readonly key: string } & Entry<T>)
  | { readonly kind: 'deleted'; readonly key: string };

/**
 * Tells a watcher whether its view of the table is up to date:
 * - `current`: the watcher has received all entries, and its node has quorum.
 * - `stale`: the node has lost quorum, or the connection is lost. Changes may be missing until the next `current`.
 * - `reset`: the table no longer exists, and a new table has the same name. Discard all entries. The entries of the new
 *   table follow.
 */
export type Notice = { readonly kind: 'current' } | { readonly kind: 'stale' } | { readonly kind: 'reset' };

export interface WatchOptions {
  /** Watches only the keys that start with this prefix. The option may be omitted, but not null or undefined. */
  readonly prefix?: string;
  /**
   * If true, the watch also yields a {@link Notice} whenever its view of the table becomes current or stale, or is
   * reset.
   */
  readonly notices?: boolean;
  readonly signal?: AbortSignal;
}

type Event = Infer<typeof wire.Change> | Infer<typeof wire.Staleness>;

interface Subscription {
  readonly table: OpenTable;
  readonly list: number;
  readonly events: AsyncIterable<Event>;
  /** Before the first of `events`. */
  readonly stale: boolean;
}

/**
 * Follows a table across connections. On each new one it lists the table, and yields what differs from what it has
 * yielded.
 */
export class Watch<T> {
  /**
   * The entries that the watcher has, by {@link idOf}. Two quorate partitions can use the same version, hence the time.
   */
  private readonly known = new Map<string, Pick<Found, 'version' | 'updated'>>();
  private tableId: number | undefined;
  private told: 'current' | 'stale' | undefined;
  private readonly call: CallOptions;

  constructor(
    private readonly terms: Terms,
    private readonly decoder: Decoder<T>,
    private readonly options: WatchOptions,
  ) {
    this.call = options.signal ? { signal: options.signal } : {};
  }

  async *changes(connections: Connections): AsyncGenerator<Change<T> | Notice, void> {
    const { signal } = this.options;
    const waiting = { timeout: Infinity, signal };
    const channel = await retry(() => Channel.open(connections, CHECKPOINTS, signal), waiting);
    while (!connections.closed) {
      const subscribe = (): Promise<Subscription> =>
        channel.read((connection, session) => this.subscribe({ connection, session }), signal);
      const subscription = await retry(subscribe, waiting);
      try {
        yield* this.catchUp(subscription);
        yield* this.follow(subscription);
      } catch (error) {
        const overflow = error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_OVERFLOW';
        if (!isLost(error) && !overflow) throw error;
        await subscription.table.connection.close();
        yield* this.tell('stale');
      }
    }
  }

  private async subscribe({ connection, session }: Omit<OpenTable, 'id'>): Promise<Subscription> {
    // Only a watch that resumes may create the table, as the other calls of a table do after a reconnection.
    const terms = this.tableId === undefined ? { ...this.terms, flags: 0 } : this.terms;
    const { table: id } = await openOn(connection, terms);
    const { stale } = session;
    const events = connection.collect<Event>(
      (push) => [
        connection.on(wire.CHANGE_EVENT, wire.Change, push),
        connection.on(wire.STALENESS_EVENT, wire.Staleness, push),
      ],
      { limit: MAX_EVENTS, ...this.call },
    );
    const request = { table: id, flags: wire.ListFlag.watch, prefix: Buffer.from(this.options.prefix ?? '') };
    const { list } = await connection.call(
      CheckpointsRequest.list,
      wire.List,
      request,
      wire.Listed,
      this.call,
    );
    return { table: { connection, session, id }, list, events, stale };
  }

  private async *catchUp({ table, list, stale }: Subscription): AsyncGenerator<Change<T> | Notice, void> {
    const { known } = this;
    if (this.tableId !== undefined && this.tableId !== table.id && this.options.notices) {
      known.clear();
      yield { kind: 'reset' };
    }
    this.tableId = table.id;
    const gone = new Set(known.keys());
    for await (const found of listed(table.connection, list, this.call)) {
      const id = idOf(found);
      const had = known.get(id);
      gone.delete(id);
      if (had?.version === found.version && had.updated === found.updated) continue;
      const change = await this.set(table, found, stale);
      if (change !== undefined) yield change;
    }
    for (const id of gone) yield this.deleted(id);
    yield* this.tell(stale ? 'stale' : 'current');
  }

  private async *follow({ table, events, stale }: Subscription): AsyncGenerator<Change<T> | Notice, void> {
    for await (const event of events) {
      if ('stale' in event) {
        stale = event.stale !== 0;
        yield* this.tell(stale ? 'stale' : 'current');
      } else if (event.kind === ChangeKind.deleted) yield this.deleted(idOf(event));
      else {
        const change = await this.set(table, event, stale);
        if (change !== undefined) yield change;
      }
    }
  }

  /** Returns undefined if the entry is unreadable, or it has changed since, and the event about that follows. */
  private async set(table: OpenTable, found: Found, stale: boolean): Promise<Change<T> | undefined> {
    const { version, updated } = found;
    const whole = isWhole(found) ? found : await read(table, found.key, this.call);
    if (whole?.version !== version) return undefined;
    this.known.set(idOf(found), { version, updated });
    const key = Buffer.from(found.key).toString();
    const entry = this.decoder.decodeOrReport(key, whole, stale);
    return entry && { kind: 'set', key, ...entry };
  }

  private deleted(id: string): Change<T> {
    this.known.delete(id);
    return { kind: 'deleted', key: Buffer.from(id, 'latin1').toString() };
  }

  private *tell(kind: 'current' | 'stale'): Generator<Notice, void> {
    if (!this.options.notices || this.told === kind) return;
    this.told = kind;
    yield { kind };
  }
}
