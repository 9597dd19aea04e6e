import type { NodeId } from '@coterie/contract';
import type { MemoryUser } from '@coterie/contract/host';
import { LimitError } from '../wire/limit-error.js';
import type { PagedStore } from './paged-store.js';
import type { WriteSet } from './write-set.js';
import { inMib } from './memory-model.js';
import { usageOf, type Usage } from './usage.js';

export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024;
/** Room for a day of idempotency keys at 20 calls a second, with 310 bytes for each. */
const MAX_KEY_BYTES = 512 * 1024 * 1024;
/** One end user gets this share of the room for keys, up to a limit. */
const USER_KEY_SHARE = 1 / 16;
const MAX_USER_KEY_BYTES = 8 * 1024 * 1024;
/** Data leaves this share of the memory to bookkeeping. */
const BOOKKEEPING_SHARE = 1 / 8;
/** Beyond a limit for data, a command may still set the timer that cleans up. */
const TIMER_RESERVE = 1 / 16;
/** Shares of the limit for keys, by which some keys may exceed it: so no kind of call locks out a more urgent one. */
const KEY_RESERVES = { brief: 1 / 12, failed: 1 / 12, deleting: 1 / 4 } as const;
/** Beyond this share of the limit for keys, failures keep only the beginning of their errors. */
const FAILURE_SHARE = 1 / 8;
/**
 * Nodes keep an answer until its caller's next call. Answers above this size share a budget, which suffices for two
 * busy callers.
 */
export const SHORT_ANSWER_CHARS = 1000;
const MIN_CALLER_BYTES = 8 * 1024 * 1024;

/** The bytes up to which the engines of this node may grow. */
export interface Capacity {
  readonly node: NodeId;
  readonly bytes: number;
}

export interface QuotaSource {
  readonly maxBytes: number;
  /** The capacity of the smallest voter. Undefined if none has announced one. */
  capacity(): Capacity | undefined;
  /** The other engines of this node. */
  neighbours(): readonly MemoryUser[];
}

export interface Sizes {
  readonly bytes: number;
  readonly limitBytes: number;
  readonly bookkeeping: Readonly<Record<'keys' | 'keyLimit' | 'failures' | 'callers', number>>;
}

export interface Limit {
  readonly usedBytes: number;
  readonly bytes: number;
}

/** An engine without `maxBytes` claims only the default, or the idempotency keys of other engines would get only their minimum. */
function claimOf({ maxBytes }: { readonly maxBytes: number }): number {
  return maxBytes === Infinity ? DEFAULT_MAX_BYTES : maxBytes;
}

/**
 * The limits of an engine at one revision. Only the node that runs a transaction applies them, so members need not
 * agree.
 */
export class Quota {
  readonly usage: Usage;
  readonly data: Limit;
  /** Undefined if no ring member has announced its capacity. */
  readonly memory: (Limit & { readonly node: NodeId }) | undefined;
  readonly keys: Limit;
  private readonly callerBytes: number;

  constructor(store: PagedStore, source: QuotaSource) {
    const usage = (this.usage = usageOf(store));
    const capacity = source.capacity();
    this.data = { usedBytes: usage.data, bytes: source.maxBytes };
    this.callerBytes = Math.max(MIN_CALLER_BYTES, (capacity?.bytes ?? Infinity) * BOOKKEEPING_SHARE);
    let keyBytes = MAX_KEY_BYTES;
    if (capacity !== undefined) {
      const others = source.neighbours();
      const sum = (field: keyof MemoryUser): number => others.reduce((total, user) => total + user[field], 0);
      const forData = capacity.bytes * (1 - BOOKKEEPING_SHARE);
      const bookkeeping = usage.bookkeeping + sum('bookkeepingBytes');
      const room = Math.min(forData, capacity.bytes - bookkeeping) - sum('dataBytes');
      this.memory = {
        node: capacity.node,
        usedBytes: usage.data,
        bytes: Math.max(0, Math.floor(room)),
      };
      // Keys get the memory that data cannot claim.
      const claimed = Math.max(
        [source, ...others].reduce((total, user) => total + claimOf(user), 0),
        usage.data + sum('dataBytes'),
      );
      const forKeys = capacity.bytes - Math.min(forData, claimed);
      const withoutReserves = forKeys / (1 + KEY_RESERVES.brief + KEY_RESERVES.deleting);
      // A neighbour's keys must not take the reserves.
      keyBytes = Math.min(keyBytes, Math.max(withoutReserves - sum('keyBytes'), withoutReserves / 16));
    }
    this.keys = { usedBytes: usage.keys, bytes: Math.floor(keyBytes) };
  }

  get sizes(): Sizes {
    const { data, memory, usage } = this;
    const { keys, failures, callers } = usage;
    return {
      bytes: data.usedBytes,
      limitBytes: Math.floor(Math.min(data.bytes, memory?.bytes ?? Infinity, Number.MAX_SAFE_INTEGER)),
      bookkeeping: { keys, keyLimit: this.keys.bytes, failures, callers },
    };
  }

  /**
   * @param earlier the writes of the batch so far
   * @param hasBriefKey whether the transaction's idempotency key expires within minutes
   * @throws LimitError unless there is room for the writes of a transaction
   */
  admit(earlier: WriteSet, writes: WriteSet, hasBriefKey: boolean): void {
    const { data, memory } = this;
    const growth = writes.dataGrowth;
    const addsRows = writes.rowGrowth > 0;
    // A retry of failed work moves its timer, and the new time may have more digits.
    const isLimited = growth > 0 && (addsRows || growth + writes.failureGrowth > 0);
    const reserve = addsRows ? 1 : 1 + TIMER_RESERVE;
    const pending = earlier.dataGrowth + growth;
    if (isLimited && data.usedBytes + pending > data.bytes * reserve)
      throw new LimitError('FULL', `the tables would have more than ${data.bytes} bytes (maxBytes)`);
    if (isLimited && memory !== undefined && memory.usedBytes + pending > memory.bytes * reserve)
      throw new LimitError(
        'MEMORY',
        `the tables would take more than the ${inMib(memory.bytes)} for which node ${memory.node} has memory`,
      );
    const keyReserve = (hasBriefKey ? KEY_RESERVES.brief : 0) + (growth < 0 ? KEY_RESERVES.deleting : 0);
    if (
      writes.keyGrowth > 0 &&
      writes.growth > 0 &&
      !this.hasRoomForKey(earlier, writes.keyGrowth, keyReserve)
    )
      throw this.keysFull();
  }

  /** @throws LimitError unless the members have room for a long answer. A command may always return what it deletes. */
  admitAnswer(writes: WriteSet, answer: string): void {
    if (this.usage.callers < this.callerBytes || answer.length <= -2 * writes.dataGrowth) return;
    throw new LimitError(
      'MEMORY',
      `the answers that are kept for callers have used up their ${inMib(this.callerBytes)}: close idle clients, or return less`,
    );
  }

  hasRoomForFailedCall(earlier: WriteSet, bytes: number, isBrief: boolean): boolean {
    return this.hasRoomForKey(earlier, bytes, isBrief ? KEY_RESERVES.brief + KEY_RESERVES.failed : 0);
  }

  get hasRoomForErrors(): boolean {
    return this.usage.failures < this.keys.bytes * FAILURE_SHARE;
  }

  keysFull(): LimitError {
    return new LimitError(
      'KEYS_FULL',
      `the idempotency keys have used up their ${inMib(this.keys.bytes)}: wait until some expire, or call without a key`,
    );
  }

  get userKeyBytes(): number {
    return Math.min(MAX_USER_KEY_BYTES, this.keys.bytes * USER_KEY_SHARE);
  }

  userKeysFull(): LimitError {
    return new LimitError(
      'KEYS_FULL',
      "this user's idempotency keys have used up their room: wait until some expire",
    );
  }

  private hasRoomForKey(earlier: WriteSet, bytes: number, reserve: number): boolean {
    return this.keys.usedBytes + earlier.keyGrowth + bytes <= this.keys.bytes * (1 + reserve);
  }
}
