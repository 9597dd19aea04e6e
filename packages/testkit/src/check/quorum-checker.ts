import { formatRing, type NodeId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import { getOrCreate } from '../get-or-create.js';
import type { Checker, Kind, Report } from './checker.js';
import { sameNodes } from './rings.js';

/** A ring for which programs have received a verdict of quorum. */
interface Ring {
  readonly members: readonly NodeId[];
  /** The last verdict of each member, and the program that heard it. */
  readonly verdicts: Map<NodeId, { quorate: boolean; name: string }>;
  /** Members that are on the ring now. */
  readonly present: Set<NodeId>;
}

/**
 * Checks the quorum notifications that programs receive:
 * - Q1: All members of a ring reach the same verdict on quorum.
 * - Q2: The node list in a verdict matches the members of the ring.
 * - Q3: No two rings are quorate at the same time.
 *
 * A minority stays quorate until it notices a partition. For Q3, a ring therefore counts only from the moment when all
 * its members have installed it until the first member leaves it.
 */
export class QuorumChecker implements Checker {
  private readonly rings = new Map<string, Ring>();
  /** The current ring of each node. */
  private readonly current = new Map<NodeId, string>();

  observe(event: TraceEvent, report: Report): void {
    if (event.kind === 'regular') this.install(event.node, formatRing(event.ring), event.members);
    else if (event.kind === 'fail' || event.kind === 'cut' || event.kind === 'start') this.leave(event.node);
    else if (event.kind === 'quorum') this.verdict(event, report);
  }

  /** Checks the verdicts for the rings that still existed at the end of the run. */
  finish(report: Report): void {
    for (const [name, { members, verdicts, present }] of this.rings) {
      if (present.size < members.length) continue;
      const said = [...verdicts.values()];
      const other = said.find(({ quorate }) => quorate !== said[0]?.quorate);
      if (other !== undefined)
        report('Q1', `ring ${name}: ${said[0]?.name} and ${other.name} disagree about quorum`);
    }
  }

  private install(node: NodeId, name: string, members: readonly NodeId[]): void {
    this.leave(node);
    const ring = getOrCreate(this.rings, name, () => ({ members, verdicts: new Map(), present: new Set() }));
    ring.present.add(node);
    this.current.set(node, name);
  }

  private leave(node: NodeId): void {
    const name = this.current.get(node);
    this.current.delete(node);
    const present = name === undefined ? undefined : this.rings.get(name)?.present;
    present?.delete(node);
    if (name !== undefined && present?.size === 0) this.rings.delete(name);
  }

  private verdict(event: Kind<'quorum'>, report: Report): void {
    const name = formatRing(event.ring);
    const ring = this.rings.get(name);
    // Ignore verdicts from before the first synchronisation, and about rings that all nodes have left.
    if (ring === undefined) return;
    const who = `${event.node}.${event.life}`;
    if (!sameNodes(ring.members, event.members))
      report('Q2', `${who}: ring ${name} has members [${event.members.join(' ')}] for quorum`, event);
    ring.verdicts.set(event.node, { quorate: event.quorate, name: who });
    if (event.quorate) this.checkOthers(name, ring, event, report);
  }

  private checkOthers(name: string, ring: Ring, event: Kind<'quorum'>, report: Report): void {
    if (!inForce(ring)) return;
    for (const [otherName, other] of this.rings) {
      if (other === ring || !inForce(other) || other.members.some((id) => ring.members.includes(id)))
        continue;
      if ([...other.verdicts.values()].every(({ quorate }) => quorate) && other.verdicts.size > 0)
        report('Q3', `rings ${name} and ${otherName} are quorate at the same time`, event);
    }
  }
}

function inForce({ members, present }: Ring): boolean {
  return present.size === members.length;
}
