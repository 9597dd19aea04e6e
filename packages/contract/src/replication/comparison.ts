import type { Codec, Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Audit } from '../ports/audit.js';
import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import type { ReplicationOptions } from './durably.js';
import { fingerprint, fingerprintOfSample } from './fingerprint.js';
import { Ring } from './sides.js';
import { syncDelivery } from './sync-delivery.js';

/** Message ids within the engine's service. */
const CHECK = 0xfff2;
const DIGEST = 0xfff3;
/**
 * Marks the point in the total order at which all members hash their state. Rounds count from 1 on each ring; `phase`
 * selects the sample.
 */
const Check = struct({ ring: Ring, round: u32, phase: u32 });
const Digest = struct({ ring: Ring, round: u32, digest: u32 });

/**
 * The minimum time between two rounds, and the extra delay per position in the member list before a member starts one.
 */
const INTERVAL_MS = 3000;
const TURN_MS = 200;
/**
 * Work is measured in bytes: the overhead per entry, the budget per step, and the work that adds 1 ms to the interval.
 */
const PER_ENTRY = 200;
const STEP = 64 * 1024;
const PER_MILLISECOND = 200;
/** A larger snapshot or entry would block the event loop for too long. */
export const LARGEST = 2 * 1024 * 1024;

/** The state that is compared. */
export interface Compared<T> {
  /** Returns false while this node is still receiving the state. */
  complete(): boolean;
  /** Returns the current state, as a snapshot or as entries. */
  parts(): readonly T[];
  codec(): Codec<T>;
  /** Whether the only part is a snapshot, which may share objects with the live state. */
  readonly whole: boolean;
}

/**
 * Detects members whose states have diverged. A few seconds after a change, one member multicasts a marker. On its
 * delivery each member captures its state, hashes it in the background, and multicasts the digest. A larger state is
 * compared less often.
 */
export class Comparison<T> {
  readonly deliveries: readonly SyncDelivery[] = [
    syncDelivery(CHECK, Check, (message) => this.check(message)),
    syncDelivery(DIGEST, Digest, (message, from) => this.heard(message, from)),
  ];
  /** Whether a message may have changed the state since the last round. */
  changed = false;
  private cluster!: Cluster;
  /** Where differences are reported. Undefined if this node does not compare. */
  private audit: Audit | undefined;
  private timer: Timer | undefined;
  /** The last synchronised ring. Undefined during a synchronisation. */
  private ring: RingId | undefined;
  private round = 0;
  private phase = 0;
  /** The agreed time at the last round. Clock ticks can change the state too. */
  private time = 0;
  private busy = false;
  private rest = INTERVAL_MS;
  private readonly digests = new Map<NodeId, number>();
  /** The members of the last round that found a difference. Empty if the states are equal. */
  private suspects: readonly NodeId[] = [];

  constructor(
    private readonly state: Compared<T>,
    private readonly compare: ReplicationOptions['compare'] = true,
  ) {}

  connect(cluster: Cluster): void {
    this.cluster = cluster;
    if (this.compare === false) return;
    this.audit = cluster.agreement?.audit;
    this.timer = this.audit?.timer(() => this.begin());
  }

  /** Called when the ring changes. */
  suspend(): void {
    this.ring = undefined;
  }

  /** Called when the members have agreed on a state. */
  resume(ring: RingId): void {
    // A round may have been cut short.
    this.changed ||= this.round > 0 || this.suspects.length > 0;
    this.ring = ring;
    this.round = 0;
    this.wait();
  }

  private wait(): void {
    const { view, nodeId } = this.cluster;
    this.timer?.start(this.rest + Math.max(0, view.members.indexOf(nodeId)) * TURN_MS);
  }

  private begin(): void {
    const { cluster, ring } = this;
    if (this.audit === undefined) return;
    this.wait();
    if (ring === undefined || cluster.synchronising || this.busy || !this.state.complete()) return;
    if (!this.changed && this.time === cluster.agreement!.time) return;
    // Repeat the sample that showed a difference, because another sample would hide it.
    const phase = (this.phase + Number(this.suspects.length === 0)) >>> 0;
    if (cluster.view.members.length > 1)
      cluster.multicast(CHECK, Check, { ring, round: this.round + 1, phase });
  }

  private isNow(ring: RingId): boolean {
    return this.ring !== undefined && sameRing(ring, this.ring);
  }

  private check({ ring, round, phase }: Infer<typeof Check>): void {
    // Two members may have begun the same round.
    if (this.audit === undefined || !this.isNow(ring) || round !== this.round + 1) return;
    [this.round, this.phase, this.changed, this.time] = [round, phase, false, this.cluster.agreement!.time];
    this.digests.clear();
    this.wait();
    if (this.busy || !this.state.complete()) return;
    const steps = this.answer(ring, round, phase);
    const step = (): boolean => {
      try {
        return (this.busy = this.isNow(ring) && !steps.next().done);
      } catch (error) {
        this.audit?.skipped(error instanceof Error ? error.message : String(error));
        this.audit = undefined;
        return (this.busy = false);
      }
    };
    if (step()) this.cluster.agreement!.work(step);
  }

  /** Hashes the state and multicasts the digest. The first step captures the state. */
  private *answer(ring: RingId, round: number, phase: number): Generator<undefined, void> {
    const { compare, state } = this;
    const digest =
      typeof compare === 'function' ? fingerprintOfSample(compare(), phase) : yield* this.hash(state.parts());
    while (!this.cluster.multicast(DIGEST, Digest, { ring, round, digest: digest >>> 0 })) yield;
    this.wait();
  }

  private *hash(parts: readonly T[]): Generator<undefined, number> {
    const codec = this.state.codec();
    let sum = 0;
    let work = 0;
    let pauseAt = STEP;
    for (const part of parts) {
      const size = codec.size(part);
      if (size > LARGEST && this.state.whole)
        throw new RangeError(
          `its snapshot has ${size} bytes, more than ${LARGEST}: replicateEntries has no such limit`,
        );
      if (size <= LARGEST) {
        const bytes = new DataView(new ArrayBuffer(size));
        codec.encode(part, bytes, 0);
        if (size > STEP) yield;
        // Only what the agreed version of the codec transfers has to be equal.
        const decoded = codec.decode(bytes, 0, size);
        if (size > STEP) yield;
        sum = (sum + fingerprint([decoded.ok && fingerprint(decoded.value)])) | 0;
      } else sum = (sum + 1) | 0;
      work += size + PER_ENTRY;
      if (work < pauseAt) continue;
      pauseAt = work + STEP;
      yield;
    }
    this.rest = Math.max(INTERVAL_MS, Math.round(work / PER_MILLISECOND));
    return sum;
  }

  private heard({ ring, round, digest }: Infer<typeof Digest>, from: NodeId): void {
    const { digests, audit, suspects } = this;
    if (audit === undefined || !this.isNow(ring) || round !== this.round) return;
    digests.set(from, digest);
    const nodes = [...digests.keys()].sort((a, b) => a - b);
    const groups = [...new Set(nodes.map((node) => digests.get(node)))].map((each) =>
      nodes.filter((node) => digests.get(node) === each),
    );
    if (groups.length > 1) {
      this.suspects = nodes;
      const { nodeId, view } = this.cluster;
      const own = groups.find((group) => group.includes(nodeId));
      const outvoted = own && 2 * (nodes.length - own.length) >= view.members.length;
      audit.diverged(groups.map((group) => `{${group.join(' ')}}`).join(' vs '), outvoted);
    } else if (suspects.length > 0) {
      if (suspects.some((node) => !digests.has(node) && this.cluster.view.members.includes(node))) return;
      this.suspects = [];
      audit.diverged(undefined);
    }
  }
}
