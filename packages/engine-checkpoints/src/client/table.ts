import { CsError, empty } from '@coterie/sdk';
import {
  Connections,
  ServiceError,
  encodeValue,
  invalidValue,
  isAnswer,
  isLost,
  retry,
  unless,
  withEffect,
  type CallOptions,
} from '@coterie/sdk/client';
import * as wire from '../wire.js';
import { ANY_VERSION, CheckpointsRequest, MAX_VALUE, NEVER, WriteFlag } from '../wire.js';
import { UnreadableEntry, type Decoder, type Entry } from './entry.js';
import type { Handle, OpenTable } from './handle.js';
import { idOf, isWhole, listed, read, readFresh, type Found } from './reading.js';
import { Watch, type Change, type Notice, type WatchOptions } from './watch.js';
import { write, type Write } from './writing.js';

const CONFLICT = [CsError.EXIST, CsError.FAILED_OPERATION];

export interface ReadOptions {
  /**
   * A linearizable read: it has all writes that were acknowledged before, on whatever node, and none that can still be lost. It
   * needs quorum. Default: what this node has, which may be a little older.
   */
  readonly fresh?: boolean;
  readonly signal?: AbortSignal;
}

export interface ChangeOptions {
  /** Makes the change only if the entry has this version, or, with 0, if it is missing. */
  readonly ifVersion?: number;
  /** Does not wait until the change is safe on all nodes. It gets lost if this node fails at once. */
  readonly soon?: boolean;
  readonly signal?: AbortSignal;
}

export interface WriteOptions extends ChangeOptions {
  /** Milliseconds after which the entry expires. */
  readonly ttl?: number;
}

/**
 * A table of the cluster. Keys have up to 1,024 bytes in UTF-8, values up to 64 MiB. The table outlives lost connections. For each
 * error of a write, `mayHaveTakenEffect` tells whether it is safe to repeat the write.
 */
export class Table<T> implements AsyncIterable<readonly [string, Entry<T>]>, AsyncDisposable {
  readonly name: string;

  /** @internal Use `CheckpointsClient.open` instead. */
  constructor(
    private readonly connections: Connections,
    private readonly handle: Handle,
    private readonly decoder: Decoder<T>,
  ) {
    this.name = handle.terms.name;
  }

  /** True: this node has no quorum, or the client no connection. What is read now may be out of date, a missing key included. */
  get stale(): boolean {
    return this.handle.channel.state?.stale ?? true;
  }

  /** Returns an entry, or undefined if there is no such key. @throws UnreadableEntry */
  async get(key: string, { fresh = false, signal }: ReadOptions = {}): Promise<Entry<T> | undefined> {
    const bytes = this.keyOf(key);
    const call = callOf(signal);
    // An unconfirmed barrier has changed nothing, so it is repeated.
    const when = (error: unknown): boolean => isAnswer(error, CsError.TIMEOUT);
    const found = await (fresh
      ? retry(() => this.handle.read((table) => readFresh(table, bytes, call), signal), { when, signal })
      : this.handle.read((table) => read(table, bytes, call), signal));
    const entry = found && this.decoder.decode(key, found, !fresh && this.stale);
    if (entry instanceof UnreadableEntry) throw entry;
    return entry;
  }

  /**
   * Writes an entry and returns its version. Returns false if {@link ChangeOptions.ifVersion} does not hold: nothing has changed
   * then. The promise resolves when the change is safe on all nodes of the ring.
   *
   * @throws TypeError if the codec could not read the value back
   */
  set(key: string, value: T, options: WriteOptions & { readonly ifVersion: number }): Promise<number | false>;
  set(key: string, value: T, options?: WriteOptions): Promise<number>;
  async set(key: string, value: T, options: WriteOptions = {}): Promise<number | false> {
    const request = this.writeOf(key, value, options);
    const { signal } = options;
    return await this.handle.write(
      (table) => unless(false, CONFLICT, write(table, request, callOf(signal))),
      signal,
    );
  }

  /** Deletes an entry. Returns false if there was none, or if it has another version than it should. */
  async delete(key: string, options: ChangeOptions = {}): Promise<boolean> {
    const { ifVersion = ANY_VERSION, soon = false, signal } = options;
    const request = { ifVersion, flags: soon ? WriteFlag.soon : 0, key: this.keyOf(key) };
    return await this.handle.write(({ connection, id }) => {
      const message = { ...request, table: id };
      const answer = connection.call(CheckpointsRequest.delete, wire.Delete, message, empty, callOf(signal));
      return unless(
        false,
        [CsError.NOT_EXIST, ...CONFLICT],
        answer.then(() => true),
      );
    }, signal);
  }

  /** The number of entries, and the bytes of all values. */
  async status(): Promise<{ readonly entries: number; readonly size: number }> {
    const { entries, size } = await this.handle.read(({ connection, id }) =>
      connection.call(CheckpointsRequest.status, wire.Table, { table: id }, wire.Status),
    );
    return { entries, size };
  }

  /** All entries that are there when the loop begins, each once, except those that are deleted meanwhile or are unreadable. */
  async *[Symbol.asyncIterator](): AsyncGenerator<readonly [string, Entry<T>], void> {
    const seen = new Set<string>();
    for (;;) {
      const [table, list] = await this.handle.read(beginList);
      try {
        for await (const found of listed(table.connection, list, {})) {
          const id = idOf(found);
          if (seen.has(id)) continue;
          const whole: Found | undefined = isWhole(found) ? found : await read(table, found.key, {});
          seen.add(id);
          const key = Buffer.from(found.key).toString();
          const entry = whole && this.decoder.decodeOrReport(key, whole, table.session.stale);
          if (entry !== undefined) yield [key, entry];
        }
        return;
      } catch (error) {
        if (!isLost(error)) throw error;
      } finally {
        // If the connection is lost, the list has ended with it.
        await table.connection
          .call(CheckpointsRequest.end, wire.ListId, { list }, empty)
          .catch(() => undefined);
      }
    }
  }

  /**
   * First all entries that are there, then each change from that moment on. Of several changes of a long value, the older ones may
   * be left out. After a lost connection the watch resumes with the difference between the table and what it has yielded. The loop
   * ends when it is left or the client is closed, and throws COTERIE_E_CLIENT_LOST if the daemon stays away for ten seconds. Each
   * watch has a connection of its own.
   */
  watch(options?: WatchOptions & { readonly notices?: false }): AsyncGenerator<Change<T>, void>;
  watch(options: WatchOptions & { readonly notices: true }): AsyncGenerator<Change<T> | Notice, void>;
  watch(options: WatchOptions = {}): AsyncGenerator<Change<T> | Notice, void> {
    const connections = new Connections(this.connections);
    return connections.loop(new Watch(this.handle.terms, this.decoder, options).changes(connections));
  }

  /** Closes the table for this program. */
  close(): Promise<void> {
    return this.handle.close();
  }

  /** As {@link close}, also after the end of the client. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close().catch(() => undefined);
  }

  private writeOf(
    key: string,
    value: T,
    { ifVersion = ANY_VERSION, ttl = Infinity, soon }: WriteOptions,
  ): Write {
    try {
      const bytes = this.keyOf(key);
      const what = `${this.name}: the value of ${JSON.stringify(key)}`;
      if (typeof ttl !== 'number' || Number.isNaN(ttl)) throw invalidValue(what, 'ttl is not a number');
      const data = encodeValue(this.decoder.codec, value, what);
      if (data.length > MAX_VALUE) {
        const size = `${what} has ${data.length} bytes; at most ${MAX_VALUE} are allowed`;
        throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.TOO_BIG, size);
      }
      const expires = Math.min(NEVER, Math.max(0, Math.ceil(Date.now() + ttl)));
      return { ifVersion, expires, flags: soon ? WriteFlag.soon : 0, key: bytes, data };
    } catch (error) {
      throw withEffect(error, false);
    }
  }

  private keyOf(key: string): Uint8Array {
    try {
      return Buffer.from(key);
    } catch {
      throw invalidValue(this.name, 'the key is not a string');
    }
  }
}

function callOf(signal: AbortSignal | undefined): CallOptions {
  return signal ? { signal } : {};
}

async function beginList(table: OpenTable): Promise<readonly [OpenTable, number]> {
  const request = { table: table.id, flags: 0, prefix: Buffer.alloc(0) };
  const { list } = await table.connection.call(CheckpointsRequest.list, wire.List, request, wire.Listed);
  return [table, list];
}
