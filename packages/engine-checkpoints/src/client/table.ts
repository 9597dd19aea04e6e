import { CsError, empty } from '@coterie/sdk';
import {
  Connections,
  ServiceError,
  bytesFrom,
  encodeValue,
  invalidValue,
  isAnswer,
  isLost,
  retry,
  unless,
  withEffect,
  type CallOptions,
} from '@coterie/sdk/client';
import { checkOptions } from '@coterie/sdk/portable';
import * as wire from '../wire.js';
import { ANY_VERSION, CheckpointsRequest, MAX_KEY, MAX_VALUE, NEVER, WriteFlag } from '../wire.js';
import { UnreadableEntry, type Decoder, type Entry } from './entry.js';
import type { Handle, OpenTable } from './handle.js';
import { idOf, isWhole, listed, read, readFresh, type Found } from './reading.js';
import { Watch, type Change, type Notice, type WatchOptions } from './watch.js';
import { write, type Write } from './writing.js';

const CONFLICT = [CsError.EXIST, CsError.FAILED_OPERATION];
const CHANGE_OPTIONS = { soon: 'flag' } as const;

export interface ReadOptions {
  /**
   * Makes the read linearizable: it sees all writes that were acknowledged before on any node, and none that can still
   * be lost. Requires quorum. By default the read returns this node's copy, which may lag a little.
   */
  readonly fresh?: boolean;
  readonly signal?: AbortSignal;
}

export interface ChangeOptions {
  /** Makes the change only if the entry has this version, or, with 0, if it is missing. */
  readonly ifVersion?: number;
  /**
   * Resolves without waiting until the change is safe on all nodes. The change is lost if this node fails right
   * afterwards. Default false.
   */
  readonly soon?: boolean;
  readonly signal?: AbortSignal;
}

export interface WriteOptions extends ChangeOptions {
  /** Milliseconds after which the entry expires. */
  readonly ttl?: number;
}

/**
 * A table of the cluster. Keys have up to 1,024 bytes in UTF-8, values up to 64 MiB. The table outlives lost
 * connections. For each error of a write, `mayHaveTakenEffect` tells whether it is safe to retry.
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

  /**
   * Whether this node has no quorum, or the client no connection. If so, reads may be out of date, including those that
   * find no key.
   */
  get stale(): boolean {
    return this.handle.channel.state?.stale ?? true;
  }

  /** Returns an entry, or undefined if there is no such key. @throws UnreadableEntry */
  async get(key: string, options: ReadOptions = {}): Promise<Entry<T> | undefined> {
    const { fresh, signal } = checkOptions(options, { fresh: 'flag' }, arguments.length > 2, []);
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
   * Writes an entry and returns its version. Returns false if {@link ChangeOptions.ifVersion} does not hold: nothing
   * has changed then. The promise resolves when the change is safe on all nodes of the ring.
   *
   * @throws TypeError if the codec could not read the value back
   */
  set(key: string, value: T, options: WriteOptions & { readonly ifVersion: number }): Promise<number | false>;
  set(key: string, value: T, options?: WriteOptions): Promise<number>;
  async set(key: string, value: T, options: WriteOptions = {}): Promise<number | false> {
    const request = this.writeOf(
      key,
      value,
      checkOptions(options, CHANGE_OPTIONS, false, ['ifVersion', 'ttl']),
    );
    const { signal } = options;
    try {
      return await this.handle.write(
        (table) => unless(false, CONFLICT, write(table, request, callOf(signal))),
        signal,
      );
    } catch (error) {
      if (!isAnswer(error, CsError.NAME_TOO_LONG)) throw error;
      const { length } = request.key;
      // A program in C can create a table with a lower limit.
      const limit =
        length > MAX_KEY ? `at most ${MAX_KEY} are allowed` : 'the table was created with a lower limit';
      const what = `${this.name}: the key has ${length} bytes; ${limit}`;
      throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NAME_TOO_LONG, what);
    }
  }

  /** Deletes an entry. Returns false if there was none, or if {@link ChangeOptions.ifVersion} does not hold. */
  async delete(key: string, options: ChangeOptions = {}): Promise<boolean> {
    const {
      ifVersion = ANY_VERSION,
      soon,
      signal,
    } = checkOptions(options, CHANGE_OPTIONS, arguments.length > 2, ['ifVersion']);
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

  /**
   * Yields each entry that exists when the loop begins, once. Skips entries that are deleted meanwhile or are
   * unreadable.
   */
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
   * Yields all existing entries, and then each later change. If a long value changes several times, the older changes
   * may be skipped. After a lost connection the watch resumes with the difference between the table and what it has
   * yielded. The loop ends when it is left or the client is closed, and throws COTERIE_E_CLIENT_LOST if the daemon
   * stays away for ten seconds. Each watch has its own connection.
   */
  watch(options?: WatchOptions & { readonly notices?: false }): AsyncGenerator<Change<T>, void>;
  watch(options: WatchOptions & { readonly notices: true }): AsyncGenerator<Change<T> | Notice, void>;
  watch(options: WatchOptions = {}): AsyncGenerator<Change<T> | Notice, void> {
    bytesFrom('prefix', checkOptions(options, { notices: 'flag' }, false, ['prefix']).prefix ?? '');
    const connections = new Connections(this.connections);
    return connections.loop(new Watch(this.handle.terms, this.decoder, options).changes(connections));
  }

  /** Closes the table for this program. */
  close(): Promise<void> {
    return this.handle.close();
  }

  /** Like {@link close}, but also works after the client has ended. */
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
    // Bytes are copied, because the caller may change them before the request is sent.
    return Buffer.from(typeof key === 'string' ? key : bytesFrom(`${this.name}: key`, key));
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
