import { formatRing, sameRing, type NodeId, type RingId, type View } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import type { Address, TraceEvent } from '../trace/event.js';
import type { Checker, Report, Kind } from './checker.js';

/** A program in a group, and what it heard last. */
interface Program {
  readonly pid: number;
  readonly node: NodeId;
  readonly group: string;
  members: readonly Address[];
  joined: boolean;
  ring: RingId | undefined;
}

/**
 * Checks what the programs know at the end of a run, provided that no fault has occurred since the event `quiet`:
 * - C7: Each group contains exactly the members that are present.
 * - C9: cpg has told every program which ring its node is in.
 * - Q4: The latest quorum verdict refers to that ring too, and the ring is quorate if all nodes are present.
 * - Q5: Quorum counts every node that has a group member, and every node that it counts is a member of the ring.
 */
export class RestChecker implements Checker {
  private readonly programs = new Map<number, Program>();
  private readonly rings = new Map<NodeId, View>();
  private readonly verdicts = new Map<NodeId, Kind<'quorum'>>();
  private readonly known = new Set<NodeId>();
  private quiet = false;

  observe(event: TraceEvent): void {
    switch (event.kind) {
      case 'quiet':
        this.quiet = true;
        return;
      case 'start':
        this.known.add(event.node);
        return this.forget(event.node);
      case 'fail':
      case 'cut':
        return this.forget(event.node);
      case 'regular':
        return void this.rings.set(event.node, { ring: event.ring, members: event.members });
      case 'quorum':
        return void this.verdicts.set(event.node, event);
      case 'group':
        return this.group(event);
      case 'group-ring':
        return void (this.program(event).ring = event.ring);
      case 'gone':
        return void this.programs.delete(event.pid);
      default:
    }
  }

  finish(report: Report): void {
    if (!this.quiet) return;
    for (const program of this.programs.values()) {
      if (program.joined) this.checkProgram(program, report);
    }
    for (const verdict of this.verdicts.values()) this.checkVerdict(verdict, report);
  }

  private checkProgram({ pid, node, group, members, ring }: Program, report: Report): void {
    const there = [...this.programs.values()].filter((other) => other.joined && other.group === group);
    const expected = list(there.map((other) => ({ nodeId: other.node, pid: other.pid })));
    if (list(members) !== expected)
      report('C7', `${pid} knows the members ${list(members)} instead of ${expected}`);
    const installed = this.rings.get(node);
    if (installed === undefined) return;
    if (ring === undefined || !sameRing(ring, installed.ring)) {
      const told = ring === undefined ? 'none' : formatRing(ring);
      report('C9', `${pid} was told of ring ${told}, its node is on ${formatRing(installed.ring)}`);
    }
    const counted = this.verdicts.get(node)?.members ?? installed.members;
    const ghosts = members.filter(({ nodeId }) => !counted.includes(nodeId));
    if (ghosts.length > 0) report('Q5', `${pid} knows members ${list(ghosts)} on nodes that are not there`);
  }

  private checkVerdict({ node, ring, members, quorate }: Kind<'quorum'>, report: Report): void {
    const installed = this.rings.get(node);
    if (installed === undefined) return;
    if (!sameRing(ring, installed.ring)) {
      const rings = `${formatRing(ring)}, its node is on ${formatRing(installed.ring)}`;
      report('Q4', `quorum of node ${node} is about ring ${rings}`);
    } else if (!quorate && installed.members.length === this.known.size)
      report('Q4', `node ${node} is not quorate with everybody there`);
    const ghosts = members.filter((id) => !installed.members.includes(id));
    if (ghosts.length > 0) report('Q5', `quorum of node ${node} counts ${ghosts.join(' ')}, not in the ring`);
  }

  private group(event: Kind<'group'>): void {
    const program = this.program(event);
    program.members = event.members;
    program.joined ||= event.joined.some(({ pid }) => pid === event.pid);
  }

  private forget(node: NodeId): void {
    this.rings.delete(node);
    this.verdicts.delete(node);
    for (const [pid, program] of this.programs) if (program.node === node) this.programs.delete(pid);
  }

  private program({ pid, node, group }: { pid: number; node: NodeId; group: string }): Program {
    const create = () => ({ pid, node, group, members: [], joined: false, ring: undefined });
    return getOrCreate(this.programs, pid, create);
  }
}

function list(members: readonly Address[]): string {
  return members
    .map(({ nodeId, pid }) => `${nodeId}:${pid}`)
    .sort()
    .join(' ');
}
