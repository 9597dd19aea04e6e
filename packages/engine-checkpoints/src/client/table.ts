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
import { checkOptions, invalidArgument } from '@coterie/sdk/portable';
import * as wire from '../wire.js';
import { ANY_VERSION, CheckpointsRequest, MAX_KEY, MAX_VALUE, NEVER, WriteFlag } from '../wire.js';
import { UnreadableEntry, type Decoder, type Entry } from './entry.js';
import type { Handle, OpenTable } from './handle.js';
import { idOf, isWhole, listed, mustBeCurrent, read, readFresh, type Found } from './reading.js';
import { Watch, type Change, type Notice, type WatchOptions } from './watch.js';
import { write, type Write } from './writing.js';

const CONFLICT = [CsError.EXIST, CsError.FAILED_OPERATION];
const READ_OPTIONS = { fresh: 'flag', stale: 'flag', signal: 'signal' } as const;
const CHANGE_OPTIONS = { soon: 'flag', signal: 'signal' } as const;

export interface ReadOptions {
  /**
   * If true, the read is linearizable: it sees every write that was acknowledged earlier on any node, and no write that
   * can still be lost. That costs a message through the ring. By default, a read returns this node's copy, which may
   * already contain a write that has not been acknowledged yet.
   */
  readonly fresh?: boolean;
  /**
   * If true, the read accepts old data: a node that has no quorum, or that was paused, answers from its copy. By
   * default, the read waits for up to ten seconds, and then throws TRY_AGAIN. The option has no effect together with
   * `fresh`.
   */
  readonly stale?: boolean;
  readonly signal?: AbortSignal;
}

export interface ChangeOptions {
  /** Makes the change only if the entry has this version. With 0, makes the change only if the entry does not exist. */
  readonly ifVersion?: number;
  /**
   * If true, the promise resolves without waiting for the change to be safe on all nodes. The change is lost if this
   * node fails immediately afterwards. Default: false.
   */
  readonly soon?: boolean;
  readonly signal?: AbortSignal;
}

export interface WriteOptions extends ChangeOptions {
  /** The time after which the entry expires, in milliseconds. */
  readonly ttl?: number;
}

/**
 * A table that is replicated across the cluster. A key can be up to 1,024 bytes long in UTF-8, and a value up to 64
 * MiB. The object remains usable after a lost connection. If a write fails, use `mayHaveTakenEffect` to find out
 * whether it is safe to retry.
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
   * True if this node has no quorum or the client has no connection. Watches and reads with the option
   * `stale` may then be out of date, including reads that find no entry.
   */
  get stale(): boolean {
    return this.handle.channel.state?.stale ?? true;
  }

  /**
   * Returns the entry with this key, or undefined if there is no such entry.
   * @throws UnreadableEntry if the table's codec cannot decode the value
   */
  async get(key: string, options: ReadOptions = {}): Promise<Entry<T> | undefined> {
    const { fresh, stale, signal } = checkOptions(options, READ_OPTIONS, arguments.length > 2);
    const bytes = this.keyOf(key);
    const call = callOf(signal);
    // An unconfirmed barrier has changed nothing, so it is repeated.
    const when = (error: unknown): boolean => isAnswer(error, CsError.TIMEOUT);
    const found = await (fresh
      ? retry(() => this.handle.read((table) => readFresh(table, bytes, call), signal), { when, signal })
      : this.handle.read((table) => read(table, bytes, call, !stale), signal));
    const entry = found && this.decoder.decode(key, found, !fresh && Boolean(stale) && this.stale);
    if (entry instanceof UnreadableEntry) throw entry;
    return entry;
  }

  /**
   * Writes an entry and returns its new version. The promise resolves when the change is safe on all nodes of the ring.
   * If the condition {@link ChangeOptions.ifVersion} is not met, the method changes nothing and returns false.
   * @throws TypeError if the codec would not be able to decode the value again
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

  /**
   * Deletes an entry. Returns false if there was no such entry, or if the condition {@link ChangeOptions.ifVersion} is
   * not met.
   */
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

  /** Returns the number of entries and the total size of their values in bytes. */
  async status(): Promise<{ readonly entries: number; readonly size: number }> {
    const { entries, size } = await this.handle.read(async (table) => {
      await mustBeCurrent(table);
      return table.connection.call(CheckpointsRequest.status, wire.Table, { table: table.id }, wire.Status);
    });
    return { entries, size };
  }

  /**
   * Iterates once over each entry that exists when the loop starts. Entries that are deleted during the loop, or that
   * cannot be decoded, are skipped. Like {@link get}, the loop first waits for quorum.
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
   * Yields all existing entries, and then each later change. If a large value changes several times, the older changes
   * may be skipped. Each watch uses its own connection.
   *
   * After a lost connection, the watch resumes by yielding the differences between the table and the entries that it
   * has already yielded. The watch ends when you leave the loop or close the client. It throws COTERIE_E_CLIENT_LOST if
   * the daemon is unreachable for ten seconds.
   */
  watch(options?: WatchOptions & { readonly notices?: false }): AsyncGenerator<Change<T>, void>;
  watch(options: WatchOptions & { readonly notices: true }): AsyncGenerator<Change<T> | Notice, void>;
  watch(options: WatchOptions = {}): AsyncGenerator<Change<T> | Notice, void> {
    const { prefix } = checkOptions(options, { notices: 'flag', signal: 'signal' }, false, ['prefix']);
    // A prefix often selects a tenant, so a missing value must not select the entries of all tenants.
    if ('prefix' in options && (prefix === undefined || prefix === null))
      throw invalidArgument(
        `the prefix is ${String(prefix)}: pass a value, or omit "prefix" to watch all keys`,
      );
    bytesFrom('prefix', prefix ?? '');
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
  await mustBeCurrent(table);
  const request = { table: table.id, flags: 0, prefix: Buffer.alloc(0) };
  const { list } = await table.connection.call(CheckpointsRequest.list, wire.List, request, wire.Listed);
  return [table, list];
}
