import {
  CsError,
  type Client,
  type Database,
  type DatabaseChange,
  type DatabaseValue,
  type Refusals,
} from '@coterie/sdk';
import { apply, type Change, type ChangeDone } from './change.js';
import { CLUSTER, TrackFlag } from './client-wire.js';
import { CLUSTER_MAP, MAX_VALUE_BYTES, VALUE_SIZE } from './limits.js';
import { type ReplicatedMap } from './replicated-map.js';
import { isUnowned, MASK } from './unowned.js';
import { valueToBytes } from './value-bytes.js';

const STATISTICS = 'stats.';
/** When a client sets a key with this prefix, the executive resets the counters that it names (corosync-cmapctl -C). */
const CLEAR = 'stats.clear.';
/**
 * The groups of counters that can be reset. As in stats_map_set, any name that begins with one of these is accepted.
 */
const clearable = ['knet', 'ipc', 'totem', 'schedmiss', 'all'];
/** Keys with this prefix grant other users access to the daemon. */
const ACCESS_RIGHTS = 'uidgid.';
/** The maximum number of deletions in progress. Deleting more shared keys at a time could overflow the send queue. */
const MAX_DELETIONS_IN_FLIGHT = 1024;

/** A part of the database that a client can select, together with the rules for reading and changing it. */
export abstract class KeyMap {
  constructor(protected readonly database: Database) {}

  protected abstract shows(key: string): boolean;
  /** Whether this client may change the key. */
  abstract writable(key: string, client: Client): boolean;
  /**
   * Makes a change, which {@link writable} must already have allowed, and calls `done` with the result. For a shared
   * key, `done` is called once all ring members have received the change.
   */
  abstract change(change: Change, done: ChangeDone): void;

  /** Deletes these keys, and then calls `done` with the last error that occurred, or with OK. */
  deleteAll(keys: readonly string[], done: (error: CsError) => void): void {
    let [sent, ended] = [0, 0];
    let result: CsError = CsError.OK;
    let isSending = false;
    const send = (): void => {
      isSending = true;
      while (sent < keys.length && sent - ended < MAX_DELETIONS_IN_FLIGHT)
        this.change({ kind: 'delete', key: keys[sent++]! }, (error) => {
          if (error !== CsError.OK) result = error;
          ended++;
          if (!isSending) send();
        });
      isSending = false;
      if (ended === keys.length) done(result);
    };
    send();
  }

  get(key: string): DatabaseValue | undefined {
    return this.shows(key) ? this.database.get(key) : undefined;
  }

  /** Returns a present or former value of the key as this client may see it. */
  visible(key: string, stored: DatabaseValue | undefined, client: Client): DatabaseValue | undefined {
    return stored && client.readOnly && isUnowned(key, this.database) ? MASK : stored;
  }

  /** The keys that start with `prefix`, in ascending order. */
  keys(prefix: string): string[] {
    return this.database.keys(prefix).filter((key) => this.shows(key));
  }

  /** Returns whether this map supports a tracker with this combination of {@link TrackFlag} flags. */
  trackable(_flags: number): boolean {
    return true;
  }

  track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void {
    return this.database.track(key, prefix, (change) => {
      if (this.shows(change.key)) listener(change);
    });
  }
}

/** The map of all keys except the statistics. Changes to keys that begin with `cluster.` apply to all ring members. */
export class Configuration extends KeyMap {
  constructor(
    database: Database,
    private readonly replicated: ReplicatedMap,
    private readonly refusals: Refusals | undefined,
  ) {
    super(database);
  }

  writable(key: string, client: Client): boolean {
    if (!this.shows(key) || this.database.readOnly(key)) return false;
    return !key.startsWith(ACCESS_RIGHTS) || client.uid <= 0;
  }

  change(change: Change, done: ChangeDone): void {
    const finish: ChangeDone = (error, value) => {
      if (error === CsError.NO_SPACE) this.refusals?.report(CLUSTER_MAP);
      else if (error === CsError.INVALID_PARAM && isTooLarge(change)) this.refusals?.report(VALUE_SIZE);
      done(error, value);
    };
    if (change.key.startsWith(CLUSTER)) this.replicated.submit(change, finish);
    else finish(apply(this.database, change), this.database.get(change.key));
  }

  protected shows(key: string): boolean {
    return !key.startsWith(STATISTICS);
  }
}

function isTooLarge(change: Change): boolean {
  return 'value' in change && valueToBytes(change.value).length > MAX_VALUE_BYTES;
}

/** The map that contains only the keys that begin with `cluster.`. */
export class ClusterPart extends Configuration {
  protected override shows(key: string): boolean {
    return key.startsWith(CLUSTER);
  }
}

/** The statistics, which clients can read and reset (corosync: stats.c). */
export class Statistics extends KeyMap {
  writable(key: string): boolean {
    return key.startsWith(CLEAR);
  }

  change(change: Change, done: ChangeDone): void {
    const what = clearable.find((name) => change.key.startsWith(CLEAR + name));
    if (change.kind !== 'set' || what === undefined) return done(CsError.NOT_SUPPORTED);
    // The executive tracks these keys and deletes them again.
    done(apply(this.database, { ...change, key: CLEAR + what }));
  }

  /** A tracker of a prefix must ask for both additions and deletions. It is not notified of modified values. */
  override trackable(flags: number): boolean {
    const both = TrackFlag.add | TrackFlag.delete;
    return (flags & TrackFlag.prefix) === 0 || (flags & both) === both;
  }

  override track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void {
    return super.track(key, prefix, (change) => {
      if (prefix && change.kind === 'modify') return;
      listener(change);
    });
  }

  protected shows(key: string): boolean {
    return key.startsWith(STATISTICS) && !key.startsWith(CLEAR);
  }
}
