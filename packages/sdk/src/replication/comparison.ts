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
import { on } from './sync-delivery.js';

/** The functions of the engine's service. Earlier releases drop them. */
const CHECK = 0xfff2;
const DIGEST = 0xfff3;
/** Marks a place in the order. Rounds count from 1 on each ring; `phase` selects the sample. */
const Check = struct({ ring: Ring, round: u32, phase: u32 });
const Digest = struct({ ring: Ring, round: u32, digest: u32 });

/** Milliseconds between two rounds at least, and by which each further member waits longer before it begins one. */
const INTERVAL = 3000;
const TURN = 200;
/** Work is measured in bytes. An entry costs so much more, a step does so much, and so much earns a millisecond of rest. */
const PER_ENTRY = 200;
const STEP = 64 * 1024;
const PER_MILLISECOND = 200;
/** A larger snapshot or entry would block the event loop for too long. */
export const LARGEST = 2 * 1024 * 1024;

/** The state that is compared. */
export interface Compared<T> {
  /** False: this node still gets it from the others. */
  complete(): boolean;
  /** The state at this moment. */
  parts(): readonly T[];
  codec(): Codec<T>;
  /** True: the only part is a snapshot, which may share objects with the state. */
  readonly whole: boolean;
}

/**
 * Finds members whose states have diverged. Some seconds after a change, one member marks a place in the order. There each
 * member takes its state, hashes it in the background, and multicasts the digest. A larger state is compared less often.
 */
export class Comparison<T> {
  readonly deliveries: readonly SyncDelivery[] = [
    on(CHECK, Check, (message) => this.check(message)),
    on(DIGEST, Digest, (message, from) => this.heard(message, from)),
  ];
  /** True: a message may have changed the state since the last round. */
  changed = false;
  private cluster!: Cluster;
  /** Undefined: this node does not compare. */
  private audit: Audit | undefined;
  private timer: Timer | undefined;
  /** The ring on which the members have agreed. Undefined: they are about to. */
  private ring: RingId | undefined;
  private round = 0;
  private phase = 0;
  /** The agreed time at the last round: its ticks change the state, too. */
  private time = 0;
  private busy = false;
  private rest = INTERVAL;
  private readonly digests = new Map<NodeId, number>();
  /** The members of the last round that found a difference. Empty: there is none. */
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

  /** The ring has changed. */
  suspend(): void {
    this.ring = undefined;
  }

  /** The members have agreed on a state. */
  resume(ring: RingId): void {
    // A round may have been cut short.
    this.changed ||= this.round > 0 || this.suspects.length > 0;
    this.ring = ring;
    this.round = 0;
    this.wait();
  }

  private wait(): void {
    const { view, nodeId } = this.cluster;
    this.timer?.start(this.rest + Math.max(0, view.members.indexOf(nodeId)) * TURN);
  }

  private begin(): void {
    const { cluster, ring } = this;
    if (this.audit === undefined) return;
    this.wait();
    if (ring === undefined || cluster.synchronising || this.busy || !this.state.complete()) return;
    if (!this.changed && this.time === cluster.agreement!.time) return;
    // The sample that has shown a difference is taken again: another one would hide it.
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

  /** Its first step takes the state. */
  private *answer(ring: RingId, round: number, phase: number): Generator<undefined, void> {
    const { compare, state } = this;
    const digest =
      typeof compare === 'function' ? fingerprintOfSample(compare(), phase) : yield* this.hash(state.parts());
    while (!this.cluster.multicast(DIGEST, Digest, { ring, round, digest: digest >>> 0 })) yield;
    this.wait();
  }

  private *hash(parts: readonly T[]): Generator<undefined, number> {
    const codec = this.state.codec();
    let [sum, work, pauseAt] = [0, 0, STEP];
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
    this.rest = Math.max(INTERVAL, Math.round(work / PER_MILLISECOND));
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
