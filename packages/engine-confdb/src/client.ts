import { CsError, empty, type DatabaseChange, type DatabaseValue, type Infer } from '@coterie/sdk';
import {
  Connections,
  checkDaemonOptions,
  leavable,
  unless,
  type Channel,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkArgument, checkOptions } from '@coterie/sdk/portable';
import { explainKey, read, written } from './answers.js';
import * as lib from './client-wire.js';
import { CHANGE_EVENT, CLUSTER, type MapNumber, MapRequest, TrackFlag } from './client-wire.js';
import { getCurrentValue, getValue, openMap } from './map-channel.js';

export { readKeys } from './read-keys.js';

const NO_BYTES = new Uint8Array(0);

export interface ConfdbClientOptions extends DaemonOptions {
  /**
   * The map to use:
   * - `icmap` (the default) contains everything except the statistics.
   * - `stats` contains the statistics.
   * - `cluster` contains only the keys that start with `cluster.`, which all ring members share.
   */
  readonly map?: keyof typeof MapNumber;
  /**
   * If true, reads of the keys that start with `cluster.` accept old data: a node that has no quorum, or that was
   * paused, answers from its copy. By default, such a read waits for up to ten seconds, and then throws TRY_AGAIN.
   */
  readonly stale?: boolean;
}

export interface TrackOptions {
  /** If true, all keys that start with the given key are tracked. */
  readonly prefix?: boolean;
  readonly signal?: AbortSignal;
}

/**
 * A client that reads and writes the daemon's database by key.
 *
 * Methods can throw the errors of `Connection.call`. If the service refuses a request, they throw a ServiceError (from
 * `@coterie/sdk/client`) with one of these codes:
 * - ACCESS: the key is read-only.
 * - NAME_TOO_LONG: the key is invalid.
 * - INVALID_PARAM: the value does not fit its type.
 * - NO_RESOURCES: there are too many iterators or trackers.
 *
 * Keys that start with `cluster.` are shared by all ring members. A write to such a key resolves when all members have
 * received the change. It can also fail with these codes:
 * - TIMEOUT: the change may or may not last.
 * - TRY_AGAIN: nothing has changed, because the node has no quorum or is waiting for the latest cluster map, or because
 *   the ring was changing.
 * - NO_SPACE: the shared keys and their values would exceed 4 MiB.
 */
export class ConfdbClient implements AsyncDisposable {
  private trackers = 0n;

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
    /** Whether reads of the shared keys wait until this node's copy is known to be current. */
    private readonly waits: boolean,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: ConfdbClientOptions = {}): Promise<ConfdbClient> {
    const { map = 'icmap', stale = false, signal, ...daemon } = checkDaemonOptions(options, ['map', 'stale']);
    const waits = !checkArgument('stale', stale, 'flag') && map !== 'stats';
    checkArgument('map', map, Object.keys(lib.MapNumber));
    const connections = new Connections(daemon);
    return new ConfdbClient(connections, await openMap(connections, map, signal), waits);
  }

  /**
   * Returns the value of a key, or undefined if there is no such key.
   * @throws ServiceError TRY_AGAIN for a key that starts with `cluster.`, if the node has had no quorum for ten seconds
   */
  get(key: string): Promise<DatabaseValue | undefined> {
    return this.waits && String(key).startsWith(CLUSTER)
      ? getCurrentValue(this.channel, key)
      : getValue(this.channel, key);
  }

  async set(key: string, value: DatabaseValue): Promise<void> {
    const request = { key, value: written(value, `the value of ${key}`), type: value.type };
    await this.channel.call(MapRequest.set, lib.Set, request, empty).catch((error) => explainKey(key, error));
  }

  /** Deletes a key. Returns false if there was no such key. */
  async delete(key: string): Promise<boolean> {
    const answer = this.channel.call(MapRequest.delete, lib.Key, { key }, empty).then(() => true);
    return unless(false, [CsError.NOT_EXIST], answer);
  }

  /**
   * Sets the key to `value` if its current value and type are exactly as `expected`. Undefined represents a missing
   * key, so the method can also create and delete keys. If the key has a different value, the method changes nothing
   * and returns false.
   */
  async compareAndSet(
    key: string,
    expected: DatabaseValue | undefined,
    value: DatabaseValue | undefined,
  ): Promise<boolean> {
    const request = {
      key,
      type: value?.type ?? 0,
      expectedType: expected?.type ?? 0,
      value: value === undefined ? NO_BYTES : written(value, `the value of ${key}`),
      expected: expected === undefined ? NO_BYTES : written(expected, `the expected value of ${key}`),
    };
    const answer = this.channel.call(MapRequest.exchange, lib.Exchange, request, empty).then(
      () => true,
      (error) => explainKey(key, error),
    );
    return unless(false, [CsError.FAILED_OPERATION], answer);
  }

  /**
   * Adds `step`, a signed 32-bit integer, to an integer value. The result may wrap around.
   * @throws ServiceError NOT_EXIST if the key does not exist, or INVALID_PARAM if its value is not an integer
   */
  async adjust(key: string, step: number): Promise<void> {
    await this.channel.call(MapRequest.adjust, lib.Adjust, { key, step }, empty);
  }

  /**
   * Yields the keys that start with `prefix`, and their values, in ascending order. Keys that are added during the loop
   * are left out. If the prefix includes keys that start with `cluster.`, the loop first waits as {@link get} does.
   */
  async *iterate(prefix = ''): AsyncGenerator<{ readonly key: string; readonly value: DatabaseValue }, void> {
    // An old copy may lack keys, so reading only the listed ones is not enough.
    if (CLUSTER.startsWith(prefix) || String(prefix).startsWith(CLUSTER)) await this.get(CLUSTER);
    const connection = await this.channel.connected();
    const iterator = await connection.call(MapRequest.iterate, lib.Key, { key: prefix }, lib.Handle);
    try {
      for (;;) {
        const answer = connection.call(MapRequest.next, lib.Handle, iterator, lib.Item);
        const item = await unless(undefined, [CsError.NO_SECTIONS], answer);
        if (!item) return;
        const value = await this.get(item.key);
        if (value) yield { key: item.key, value };
      }
    } finally {
      // If the connection is lost, the iteration has ended with it.
      await connection.call(MapRequest.endIteration, lib.Handle, iterator, empty).catch(() => undefined);
    }
  }

  /**
   * Tracks changes to `key`. With the option `prefix`, it tracks all keys that start with `key`. Tracking continues
   * until you leave the loop over the changes or close this client.
   */
  async track(key: string, options: TrackOptions = {}): Promise<AsyncGenerator<DatabaseChange, void>> {
    const { prefix, signal } = checkOptions(
      options,
      { prefix: 'flag', signal: 'signal' },
      arguments.length > 2,
    );
    const connection = await this.channel.connected(signal);
    const clientHandle = ++this.trackers;
    const events = connection.collect<ChangeEvent>(
      (push) => [onChange(connection, clientHandle, push)],
      signal ? { signal } : {},
    );
    const flags = TrackFlag.add | TrackFlag.modify | TrackFlag.delete | (prefix ? TrackFlag.prefix : 0);
    try {
      const request = { key, flags, handle: clientHandle };
      const tracker = await connection.call(MapRequest.track, lib.Track, request, lib.Handle);
      let ended: Promise<void> | undefined;
      const end = () => (ended ??= endTracking(connection, tracker));
      const leave = async () => {
        await events.return?.();
        await end();
      };
      return leavable(changes(events, end), leave);
    } catch (error) {
      await events.return?.();
      throw error;
    }
  }

  async close(): Promise<void> {
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

async function endTracking(connection: Connection, tracker: Infer<typeof lib.Handle>): Promise<void> {
  const ended = connection.call(MapRequest.endTracking, lib.Handle, tracker, empty);
  // If the connection is lost, the tracking has ended with it, and the loop throws the reason.
  await ended.catch(() => undefined);
}

type ChangeEvent = Infer<typeof lib.Change>;

/** The listeners of each connection, by the handles of their trackers. */
const listeners = new WeakMap<Connection, Map<bigint, (event: ChangeEvent) => void>>();

/** Listens to the events of one tracker. Each event is decoded once, however many trackers there are. */
function onChange(
  connection: Connection,
  handle: bigint,
  listener: (event: ChangeEvent) => void,
): () => void {
  const byHandle = listeners.get(connection) ?? new Map<bigint, typeof listener>();
  if (!listeners.has(connection))
    connection.on(CHANGE_EVENT, lib.Change, (event) => byHandle.get(event.handle)?.(event));
  listeners.set(connection, byHandle.set(handle, listener));
  return () => void byHandle.delete(handle);
}

async function* changes(
  events: AsyncIterable<ChangeEvent>,
  end: () => Promise<void>,
): AsyncGenerator<DatabaseChange, void> {
  try {
    for await (const event of events) yield changeOf(event);
  } finally {
    await end();
  }
}

function changeOf({ key, event, newType, newValue, oldType, oldValue }: ChangeEvent): DatabaseChange {
  return {
    kind: event === TrackFlag.add ? 'add' : event === TrackFlag.delete ? 'delete' : 'modify',
    key,
    old: oldType === 0 ? undefined : read(oldType, oldValue, key),
    value: newType === 0 ? undefined : read(newType, newValue, key),
  };
}
