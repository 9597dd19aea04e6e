import type { Infer } from '../codec/codec.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Cluster, SyncView, Synchroniser } from '../ports/cluster.js';
import type { Clock, Logger } from '../ports/runtime.js';
import type { Storage } from '../ports/storage.js';
import type { NodeId, RingId } from '../ring.js';
import { decoded } from './decoding.js';
import { encoded } from './entry-messages.js';
import { syncDelivery } from './sync-delivery.js';

const READING = 0xfff1;
const Reading = struct({ sequence: safeU64, remembered: safeU64, wall: f64, listed: u32 });
type Reading = Infer<typeof Reading>;

/**
 * The time scale, shared with the ring ids of members without a folder: 32 ticks per second since the start of 2026.
 */
const BEGINNING_MS = 1_767_225_600_000;
const TICK_MS = 1000 / 32;
const LAST_TICK = 2 ** 36;
/** Ring sequences from this value on derive from some node's wall clock. Lower ones are plain counters. */
const FIRST_BY_CLOCK = 2 ** 26;
/**
 * A safety margin for rings whose value never reached the disk, used if the wall clock is behind the remembered value.
 */
const UNSAVED = 1024;
/** The clock skew that is tolerated without a warning. A slow synchronisation adds to the measured skew. */
const MAX_SKEW_MS = 10_000;

export interface HybridClockOptions {
  /** The clock's name. Its file in the state folder is `NAME_NODE.clock`. */
  readonly name: string;
  /**
   * The first wire version in which the engine uses this clock. While the members use an earlier version, the clock
   * returns the ring id.
   */
  readonly since: number;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly storage: Storage;
  readonly log: Logger;
}

/**
 * A hybrid logical clock that advances once for each new ring. An engine can derive fencing tokens and versions from
 * it.
 *
 * The members agree on a value that is higher than any value that one of them remembers, in memory or in its state
 * folder, and that is not below the median of their wall clocks. The clock therefore never goes backwards as long as
 * one member remembers the last value or the wall clocks are correct. A single wrong wall clock does not affect it.
 */
export class HybridClock {
  private readonly file: string;
  private remembered: number;
  private saved: number | undefined;
  /** The agreed value. Undefined if the members have not agreed on one. */
  private agreed: RingId | undefined;
  private view: SyncView | undefined;
  private sent = false;
  private readonly readings = new Map<NodeId, Reading>();
  private readonly skewed = new Set<NodeId>();

  constructor(private readonly options: HybridClockOptions) {
    const { name, storage, cluster } = options;
    this.file = `${name}_${cluster.nodeId}.clock`;
    this.saved = numberIn(storage.read(this.file));
    // A folder without this file may come from a version that derived its numbers from the ring id.
    this.remembered = this.saved ?? numberIn(storage.read(`ringid_${cluster.nodeId}`)) ?? 0;
  }

  /**
   * The clock's current value, which is in the field `sequence`. Use it in place of the ring id. All members see the
   * same value at each point in the total order.
   */
  get now(): RingId {
    return this.agreed ?? this.options.cluster.view.ring;
  }

  /**
   * Wraps `inner` in a synchroniser that advances this clock before it activates `inner`. The wrapper uses the message
   * id 0xfff1.
   */
  around(inner: Synchroniser): Synchroniser {
    const heard = syncDelivery(READING, Reading, (reading, from) => {
      if (reading.sequence === this.view?.ring.sequence) this.readings.set(from, reading);
    });
    return {
      deliveries: [...(inner.deliveries ?? []), heard],
      connect: (cluster) => inner.connect?.(cluster),
      delivered: () => inner.delivered?.(),
      init: (view) => {
        if (this.view === undefined) this.coverUnsaved();
        this.view = view;
        this.sent = false;
        this.readings.clear();
        inner.init(view);
      },
      process: () => (this.tell() ? inner.process() : 'again'),
      activate: () => {
        this.advance();
        inner.activate();
      },
      abort: () => inner.abort(),
    };
  }

  private coverUnsaved(): void {
    const { remembered: known, options } = this;
    const isBehind = known >= FIRST_BY_CLOCK && ticks(options.clock.wall()) <= known;
    if (isBehind) this.remembered += UNSAVED;
  }

  /**
   * Multicasts this node's reading. The synchronisation's barrier is ordered after it, so all members have all readings
   * when they activate.
   */
  private tell(): boolean {
    const { cluster, clock, since } = this.options;
    if (this.sent || cluster.wire < since) return true;
    const { sequence } = this.view!.ring;
    const listed = cluster.nodes?.length ?? 0;
    const reading = { sequence, remembered: this.remembered, wall: clock.wall(), listed };
    return (this.sent = cluster.multicast(READING, Reading, reading));
  }

  private advance(): void {
    const { ring, members } = this.view!;
    if (this.options.cluster.wire < this.options.since) {
      this.agreed = undefined;
      return this.remember(Math.max(this.remembered, ring.sequence));
    }
    const readings = [...this.readings.values()];
    const median = lowerMedian(readings.map(({ wall }) => wall));
    // In a minority, a node with a wrong clock may be alone.
    const isMajority = readings.every(({ listed }) => 2 * members.length > listed);
    const sequence = Math.max(
      ...readings.map(({ remembered }) => remembered + 1),
      ring.sequence < FIRST_BY_CLOCK ? ring.sequence : 0,
      isMajority ? ticks(median) : 0,
    );
    this.agreed = { ...ring, sequence: Math.min(sequence, LAST_TICK) };
    this.remember(this.agreed.sequence);
    this.warnOfSkew(median);
  }

  private remember(value: number): void {
    this.remembered = value;
    // The ring id file already covers values below FIRST_BY_CLOCK.
    if (this.saved !== undefined && value < FIRST_BY_CLOCK) return;
    this.saved = value;
    const { storage, log } = this.options;
    storage.save(this.file, encoded(safeU64, value)).catch((error: Error) => log.warn(error.message));
  }

  private warnOfSkew(median: number): void {
    if (median === 0) return;
    for (const [node, { wall }] of this.readings) {
      const skew = wall - median;
      if (Math.abs(skew) <= MAX_SKEW_MS) this.skewed.delete(node);
      else if (!this.skewed.has(node)) {
        this.skewed.add(node);
        const how = `${Math.round(Math.abs(skew) / 1000)} s ${skew > 0 ? 'ahead of' : 'behind'}`;
        this.options.log.warn(`the clock of node ${node} is ${how} the cluster's, and is ignored: check NTP`);
      }
    }
  }
}

function ticks(wall: number): number {
  return Math.max(0, Math.ceil((wall - BEGINNING_MS) / TICK_MS));
}

/**
 * Returns the median of the clocks that have been set, or 0. Of two middle values the earlier counts, because a jump
 * ahead cannot be undone.
 */
function lowerMedian(walls: readonly number[]): number {
  const set = walls.filter((wall) => wall > BEGINNING_MS).sort((a, b) => a - b);
  return set[(set.length - 1) >> 1] ?? 0;
}

function numberIn(bytes: Uint8Array | undefined): number | undefined {
  const value = bytes && decoded(safeU64, bytes);
  return value !== undefined && value <= LAST_TICK ? value : undefined;
}
