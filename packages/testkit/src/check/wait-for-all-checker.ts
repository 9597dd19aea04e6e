import { formatRing, type NodeId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import type { Checker, Kind, Report } from './checker.js';

/** Milliseconds that a goodbye takes at most, from the word that a node is leaving to its end. */
const GOODBYE = 10_000;

/**
 * Checks the `wait_for_all` option (property Q7). A ring may be quorate only if at least one of its members has
 * finished waiting. A node finishes waiting when it has seen all voters present at the same time since it started, or
 * when it meets a node that has finished waiting. When a node leaves gracefully, the other nodes expect fewer votes and
 * wait for fewer nodes.
 */
export class WaitForAllChecker implements Checker {
  private readonly up = new Set<NodeId>();
  /** Those that need not wait any more. */
  private readonly released = new Set<NodeId>();
  private early: Kind<'quorum'> | undefined;

  /** @param nodes the number of nodes in the cluster, including `nonVoters` */
  constructor(
    private readonly nodes: number,
    private readonly nonVoters: readonly NodeId[] = [],
  ) {}

  observe(event: TraceEvent): void {
    switch (event.kind) {
      case 'start':
        this.released.delete(event.node);
        return void this.up.add(event.node);
      case 'regular':
        if (
          new Set([...event.members, ...this.nonVoters]).size === this.nodes ||
          this.anyReleased(event.members)
        )
          this.released.add(event.node);
        return;
      case 'fail':
        this.up.delete(event.node);
        if (event.how !== 'crash') this.goodbye(event.at);
        return;
      case 'quorum':
        if (event.quorate && !this.anyReleased(event.members)) this.early ??= event;
        return;
      default:
    }
  }

  finish(report: Report): void {
    if (this.early === undefined) return;
    const { node, life, ring } = this.early;
    const message = `${node}.${life}: ring ${formatRing(ring)} was quorate without having waited for all`;
    report('Q7', message, this.early);
  }

  private anyReleased(members: readonly NodeId[]): boolean {
    return members.some((node) => this.released.has(node));
  }

  private goodbye(at: number): void {
    for (const node of this.up) this.released.add(node);
    if (this.early !== undefined && at - this.early.at < GOODBYE) this.early = undefined;
  }
}
