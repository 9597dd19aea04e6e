import { CsError, Database, inject, token, type DatabaseValue, type ReplicatedState } from '@coterie/sdk';
import { apply, type Change, type ChangeDone } from './change.js';
import { CLUSTER } from './client-wire.js';
import { decodeChange, type ChangeMessage, type MapState } from './cluster-wire.js';
import type { Proposals } from './proposals.js';
import type { Stamp } from './stamp.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';

/** The maximum total size of all keys and values. It is limited because the whole map is sent when partitions merge. */
const MAX_BYTES = 4 * 1024 * 1024;

export const Replicated = token<ReplicatedMap>('ReplicatedMap');

/**
 * The part of the database that all ring members share. Each change is sent through the ring, and every node applies it
 * on delivery, so all nodes apply the same changes in the same order.
 */
export class ReplicatedMap implements ReplicatedState<MapState> {
  stamp: Stamp = { quorateIn: 0, changes: 0 };
  private proposals: Proposals | undefined;
  private bytes = 0;

  constructor(@inject(Database) private readonly database: Database) {}

  connect(proposals: Proposals): void {
    this.proposals = proposals;
  }

  /** False if other nodes may have changed the map without this one. */
  get isCurrent(): boolean {
    return this.proposals?.isCurrent ?? false;
  }

  submit(change: Change, done: ChangeDone): void {
    if (this.proposals === undefined) done(CsError.TRY_AGAIN);
    else this.proposals.submit(change, done);
  }

  snapshot(): MapState {
    const entries = Array.from(this.entries(), ([key, value]) => ({
      type: value.type,
      key: Buffer.from(key),
      value: valueToBytes(value),
    }));
    return { ...this.stamp, entries };
  }

  /**
   * Replaces the map with another node's snapshot.
   * @throws TypeError if the snapshot contains an invalid key or value, or is too large
   */
  restore({ quorateIn, changes, entries }: MapState): void {
    const values = new Map<string, DatabaseValue>();
    let bytes = 0;
    for (const entry of entries) {
      const key = Buffer.from(entry.key).toString();
      const value = valueFromBytes(entry.type, entry.value);
      bytes += key.length + entry.value.length;
      if (value === undefined || !key.startsWith(CLUSTER) || bytes > MAX_BYTES)
        throw new TypeError('the cluster map of another node is invalid');
      values.set(key, value);
    }
    this.adopt({ quorateIn, changes }, values);
  }

  *entries(): Iterable<[string, DatabaseValue]> {
    for (const key of this.database.keys(CLUSTER)) {
      const value = this.database.get(key);
      if (value) yield [key, value];
    }
  }

  /** Records that all members of a ring with quorum hold this map. */
  agreed(ring: number): void {
    this.stamp = { ...this.stamp, quorateIn: ring };
  }

  /** Replaces the map with another node's map. Trackers are notified of the differences. */
  private adopt(stamp: Stamp, entries: ReadonlyMap<string, DatabaseValue>): void {
    for (const key of this.database.keys(CLUSTER)) if (!entries.has(key)) this.database.delete(key);
    for (const [key, value] of entries) apply(this.database, { kind: 'set', key, value });
    this.bytes = 0;
    for (const [key, value] of this.entries()) this.bytes += sizeOf(key, value);
    this.stamp = stamp;
  }

  /** Applies a delivered change. Returns NO_SPACE if the map is full. */
  apply(message: ChangeMessage): CsError {
    const change = decodeChange(message);
    if (change === undefined || !change.key.startsWith(CLUSTER)) return CsError.INVALID_PARAM;
    const { key } = change;
    const before = sizeOf(key, this.database.get(key));
    const growth = 'value' in change ? sizeOf(key, change.value) - before : 0;
    if (growth > 0 && this.bytes + growth > MAX_BYTES) return CsError.NO_SPACE;
    const error = apply(this.database, change);
    if (error !== CsError.OK) return error;
    this.bytes += sizeOf(key, this.database.get(key)) - before;
    this.stamp = { quorateIn: message.ring, changes: this.stamp.changes + 1 };
    return error;
  }
}

function sizeOf(key: string, value: DatabaseValue | undefined): number {
  return value ? key.length + valueToBytes(value).length : 0;
}
