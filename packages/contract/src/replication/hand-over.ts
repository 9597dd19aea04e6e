import type { NodeId } from '../ring.js';
import type { EpochDecision } from './epoch-decision.js';
import { Flag } from './report.js';

/** Decides when the others no longer need the state of a node that leaves. */
export class HandOver {
  /**
   * The members that had the state and were staying after this node announced its leave. If all nodes leave together,
   * the last one to announce it has no successor.
   */
  private readonly successors = new Set<NodeId>();

  /** @param loading returns the members that are still receiving the state */
  constructor(
    private readonly me: NodeId,
    private readonly loading: () => readonly NodeId[],
  ) {}

  staying(decision: EpochDecision): readonly NodeId[] {
    return [...decision.reports.keys()].filter(
      (node) => node !== this.me && !decision.says(node, Flag.leaving),
    );
  }

  /** Call it after each report. */
  follow(decision: EpochDecision): void {
    if (!decision.says(this.me, Flag.leaving)) return;
    const loading = this.loading();
    for (const node of decision.round.speakers) {
      if (loading.includes(node)) this.successors.delete(node);
      else if (!decision.says(node, Flag.leaving)) this.successors.add(node);
    }
  }

  isSending(decision: EpochDecision): boolean {
    const loading = this.loading();
    return !loading.includes(this.me) && this.staying(decision).some((node) => loading.includes(node));
  }

  /** Whether no remaining member has the state, while another node may still need it. */
  isLastCopy(decision: EpochDecision): boolean {
    this.follow(decision);
    const { speakers } = decision.round;
    if (this.loading().includes(this.me) || speakers.some((node) => this.successors.has(node))) return false;
    return speakers.length > 1 || decision.absent.length > 0;
  }
}
