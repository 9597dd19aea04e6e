import { formatRing, sameRing, type NodeId, type RingId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import type { Checker, Report } from './checker.js';
import { OpenRings } from './rings.js';
import { Uncertainty } from './uncertainty.js';

type Stable = Extract<TraceEvent, { kind: 'stable' }>;

/** How far a member got with the packets of a ring. */
interface Progress {
  /** Number of the last packet before the first that it passed over; -1: none. */
  last: number;
  passedOver: boolean;
  failed: boolean;
}

interface Ring {
  readonly id: RingId;
  members: readonly NodeId[];
  /** By the members that have installed the ring. */
  readonly progress: Map<NodeId, Progress>;
  /** The event with the highest number of a packet that a member has called stable. */
  highest: Stable | undefined;
}

/**
 * Checks safe delivery (properties 7.1 and 7.2 of extended virtual synchrony). If one member of a ring reports a
 * message as stable, all members must have installed that ring, and the message must reach all of them.
 */
export class StabilityChecker implements Checker {
  private readonly current = new Map<NodeId, Ring>();
  private readonly uncertainty: Uncertainty;
  private readonly rings = new OpenRings<Ring>(newRing, (ring) => this.over(ring));
  private report!: Report;

  /** @param traced returns whether a trace exists for a node */
  constructor(traced: (node: NodeId) => boolean = () => true) {
    this.uncertainty = new Uncertainty(traced);
  }

  observe(event: TraceEvent, report: Report): void {
    this.report = report;
    const { node } = event;
    const ring = this.current.get(node);
    switch (event.kind) {
      case 'start':
        this.current.delete(node);
        return this.rings.up(node);
      case 'regular':
        return this.installed(node, event.ring, event.members);
      case 'deliver':
        return delivered(ring?.progress.get(node), event.seq);
      case 'stable':
        return this.stable(event, ring);
      case 'cut':
        this.uncertainty.cut(node, ring?.id);
        return this.rings.gone(node);
      case 'fail':
        if (ring !== undefined) ring.progress.get(node)!.failed = true;
        return this.rings.gone(node);
      default:
    }
  }

  finish(report: Report): void {
    this.report = report;
    this.rings.finish();
  }

  private installed(node: NodeId, id: RingId, members: readonly NodeId[]): void {
    this.uncertainty.installed(node, id);
    // This may complete the earlier ring, so its checks run now.
    const ring = this.rings.install(node, id, members);
    ring.members = members;
    ring.progress.set(node, { last: -1, passedOver: false, failed: false });
    this.current.set(node, ring);
  }

  private stable(event: Stable, ring: Ring | undefined): void {
    if (ring === undefined || !sameRing(event.ring, ring.id)) {
      const what = `#${event.seq} of ring ${formatRing(event.ring)}`;
      this.report('7.1', `${event.node}.${event.life} called ${what} stable while not on it`, event);
    } else if (ring.highest === undefined || ring.highest.seq < event.seq) ring.highest = event;
  }

  /** All nodes have left the ring. */
  private over({ id, members, progress, highest }: Ring): void {
    if (highest === undefined) return;
    const { seq } = highest;
    const who = `${highest.node}.${highest.life} called ${formatRing(id)} #${seq} stable`;
    for (const member of members) {
      if (this.uncertainty.about(member, id)) continue;
      const found = progress.get(member);
      if (found === undefined) this.report('7.2', `${who}, but ${member} never was on that ring`, highest);
      else if (!found.failed && found.last < seq)
        this.report('7.1', `${who}, but ${member} has no packet after #${found.last}`, highest);
    }
  }
}

function delivered(progress: Progress | undefined, seq: number): void {
  if (progress === undefined || progress.passedOver) return;
  if (progress.last >= 0 && seq > progress.last + 1) progress.passedOver = true;
  else progress.last = seq;
}

function newRing(id: RingId): Ring {
  return { id, members: [], progress: new Map(), highest: undefined };
}
