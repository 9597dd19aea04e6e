import { CsError, Database, inject, token, type Cluster, type DatabaseValue, type Infer } from '@coterie/sdk';
import { apply, type Change } from './change.js';
import { ChangeKind, ChangeMessage, ClusterMessage } from './cluster-wire.js';
import type { Stamp, TransferredMap } from './state-transfer.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';

/** The keys that start with this are the same on all members. */
export const CLUSTER = 'cluster.';
/** The most bytes of all keys and values together. Members send them all when they meet after a separation. */
const MAX_BYTES = 4 * 1024 * 1024;
/** The size in bytes of the longest value (ICMAP_MAX_VALUE_LEN), with the NUL of a string. */
const MAX_VALUE = 16 * 1024 + 1;

export const Replicated = token<ReplicatedMap>('ReplicatedMap');

/**
 * The part of the database that all members share. A change goes through the ring, and all members make it when it is
 * delivered. So all make the same changes in the same order, and the sender learns the result. If the ring
 * has changed since the change was sent, no member makes it.
 */
export class ReplicatedMap implements TransferredMap {
  stamp: Stamp = { quorateIn: 0, changes: 0 };
  private cluster: Cluster | undefined;
  private bytes = 0;
  /** The callbacks for changes of this node that were not delivered yet, by number. */
  private readonly waiting = new Map<number, (error: CsError) => void>();
  private lastNumber = 0;

  constructor(@inject(Database) private readonly database: Database) {}

  connect(cluster: Cluster): void {
    this.cluster = cluster;
  }

  /**
   * Sends a change; `done` gets the result. TRY_AGAIN: this member is not quorate, is synchronising, or has no
   * room to send, or the ring changed before the delivery. NO_SPACE: the map is full.
   */
  submit(change: Change, done: (error: CsError) => void): void {
    const { cluster } = this;
    if (cluster === undefined || !cluster.quorate || cluster.synchronising) return done(CsError.TRY_AGAIN);
    const number = (this.lastNumber + 1) >>> 0;
    const message = encodeChange(change, cluster.view.ring.sequence, number);
    if (message.value.length > MAX_VALUE) return done(CsError.INVALID_PARAM);
    if (message.expected.length > MAX_VALUE) return done(CsError.FAILED_OPERATION);
    if (!cluster.multicast(ClusterMessage.change, ChangeMessage, message)) return done(CsError.TRY_AGAIN);
    this.lastNumber = number;
    this.waiting.set(number, done);
  }

  /** Makes a change that was delivered. */
  receive(message: Infer<typeof ChangeMessage>, own: boolean): CsError {
    const error = this.make(message);
    if (own) {
      const done = this.waiting.get(message.number);
      this.waiting.delete(message.number);
      done?.(error);
    }
    return error;
  }

  *entries(): Iterable<[string, DatabaseValue]> {
    for (const key of this.database.keys(CLUSTER)) {
      const value = this.database.get(key);
      if (value) yield [key, value];
    }
  }

  fits(key: string, bytes: number): boolean {
    return key.startsWith(CLUSTER) && bytes <= MAX_BYTES;
  }

  agreed(ring: number): void {
    this.stamp = { ...this.stamp, quorateIn: ring };
  }

  /** Takes over the map of another member. Trackers get the differences. */
  adopt(stamp: Stamp, entries: ReadonlyMap<string, DatabaseValue>): void {
    for (const key of this.database.keys(CLUSTER)) if (!entries.has(key)) this.database.delete(key);
    for (const [key, value] of entries) apply(this.database, { kind: 'set', key, value });
    this.bytes = 0;
    for (const [key, value] of this.entries()) this.bytes += sizeOf(key, value);
    this.stamp = stamp;
  }

  private make(message: Infer<typeof ChangeMessage>): CsError {
    if (message.ring !== this.cluster?.view.ring.sequence) return CsError.TRY_AGAIN;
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

function encodeChange(change: Change, ring: number, number: number): Infer<typeof ChangeMessage> {
  const value = 'value' in change ? change.value : undefined;
  const expected = 'expected' in change ? change.expected : undefined;
  return {
    ring,
    number,
    kind: ChangeKind[change.kind],
    key: change.key,
    step: change.kind === 'adjust' ? change.step : 0,
    type: value?.type ?? 0,
    value: valueToBytes(value),
    expectedType: expected?.type ?? 0,
    expected: valueToBytes(expected),
  };
}

/** Returns undefined if a value does not fit its type. */
function decodeChange(message: Infer<typeof ChangeMessage>): Change | undefined {
  const { kind, key, step } = message;
  const value = valueFromBytes(message.type, message.value);
  switch (kind) {
    case ChangeKind.set:
      return value && { kind: 'set', key, value };
    case ChangeKind.delete:
      return { kind: 'delete', key };
    case ChangeKind.adjust:
      return { kind: 'adjust', key, step };
    case ChangeKind.exchange: {
      const expected = valueFromBytes(message.expectedType, message.expected);
      if ((message.type !== 0 && !value) || (message.expectedType !== 0 && !expected)) return undefined;
      return { kind: 'exchange', key, expected, value };
    }
    default:
      return undefined;
  }
}
