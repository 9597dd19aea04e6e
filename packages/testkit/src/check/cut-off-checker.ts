import { formatRing, type NodeId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import type { Checker, Kind, Report } from './checker.js';

/** Gives `CutOffChecker` facts about the simulation that the trace does not contain. */
export interface Circumstances {
  /** Returns whether all packets from the node `from` to the node `to` are lost. */
  cut(from: NodeId, to: NodeId): boolean;
  /** Returns whether the node's process has been paused or stalled at any time since `at`. */
  pausedSince(node: NodeId, at: number): boolean;
  /**
   * Returns whether any program is connected to the node. A stopping node disconnects its programs first. If you omit
   * this method, the checker assumes that programs are connected.
   */
  hasClients?(node: NodeId): boolean;
}

/** The present life of a node. */
interface Life {
  /** What its programs were told last. */
  verdict?: Kind<'quorum'>;
  /** When it was operational last; Infinity while it is. */
  workedAt: number;
  /** For each node, the sequence of the last ring that it shared with this one. */
  readonly shared: Map<NodeId, number>;
}

/**
 * Checks property Q8, on which watchdog fencing and locks depend. By the time programs are told that a ring is quorate,
 * every running node that is cut off from that ring must have told its own programs that its older ring has lost
 * quorum. A node counts as cut off if none of its packets reach the ring, even if it still receives packets.
 *
 * No timeout can guarantee this in the following two cases, so the checker allows them and leaves them to fencing:
 * - The node has been paused since it last worked.
 * - No member of the new ring remembers the node, because all nodes that shared a ring with it have restarted.
 */
export class CutOffChecker implements Checker {
  private readonly lives = new Map<NodeId, Life>();

  constructor(private readonly circumstances: Circumstances) {}

  observe(event: TraceEvent, report: Report): void {
    const { node } = event;
    if (event.kind === 'start') this.lives.set(node, { workedAt: event.at, shared: new Map() });
    else if (event.kind === 'fail' || event.kind === 'cut') this.lives.delete(node);
    const life = this.lives.get(node);
    if (life === undefined) return;
    if (event.kind === 'regular') for (const id of event.members) life.shared.set(id, event.ring.sequence);
    else if (event.kind === 'state') this.changed(life, event);
    else if (event.kind === 'quorum') {
      life.verdict = event;
      if (event.quorate) this.acts(event, report);
    }
  }

  finish(): void {}

  private changed(life: Life, { state, at }: Kind<'state'>): void {
    if (state === 'operational') life.workedAt = Infinity;
    else if (life.workedAt === Infinity) life.workedAt = at;
  }

  private acts(event: Kind<'quorum'>, report: Report): void {
    const { members, ring } = event;
    for (const [id, { verdict, workedAt }] of this.lives) {
      if (!verdict?.quorate || members.includes(id) || verdict.ring.sequence >= ring.sequence) continue;
      if (!members.every((member) => this.circumstances.cut(id, member))) continue;
      if (this.circumstances.hasClients?.(id) === false) continue;
      if (this.circumstances.pausedSince(id, Math.min(workedAt, event.at))) continue;
      const remembers = (member: NodeId): boolean =>
        (this.lives.get(member)?.shared.get(id) ?? 0) >= verdict.ring.sequence;
      if (!members.some(remembers)) continue;
      const late = `${id}.${verdict.life} is cut off and still quorate on ring ${formatRing(verdict.ring)}`;
      report('Q8', `ring ${formatRing(ring)} is quorate, but ${late}`, event);
    }
  }
}
