import {
  Logger,
  QuorumControl,
  inject,
  sameRing,
  type NodeId,
  type RingId,
  type Token,
  type View,
  type VoteCount,
  type Votes,
} from '@coterie/sdk';
import { logNotice } from '@coterie/sdk/host';
import type { Explanation } from './explanation.js';

/** The last decision of the provider about this node's partition. */
export interface Verdict {
  readonly quorate: boolean;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

/**
 * Carries the decisions of this plugin's providers to the quorum service and the executive. The clients of the quorum
 * service get them before those of the provider.
 */
export class PrimaryComponent {
  verdict: Verdict = { quorate: false, ring: { representative: 0, sequence: 0 }, members: [] };
  /** Explains the verdict, if the provider can do that. */
  explain: (() => Explanation) | undefined;
  /** Counts the votes, if the provider decides by votes. */
  countVotes: (() => VoteCount) | undefined;
  quorateWithout: Votes['quorateWithout'];
  device: Votes['device'];
  /**
   * Why this node has resigned its quorum before the provider's decision. Undefined once the provider has decided about
   * a later ring.
   */
  private resignation: string | undefined;
  /** The ring from which this node was cut off. The provider's later verdicts about it are ignored. */
  private cutOffFrom: RingId | undefined;
  private listener: (() => void) | undefined;

  constructor(
    @inject(QuorumControl) private readonly control: QuorumControl,
    @inject(Logger) private readonly logger: Logger,
  ) {}

  onVerdict(listener: () => void): void {
    this.listener = listener;
  }

  /**
   * Records the provider's verdict. Returns false if it is ignored, because this node has already resigned on this
   * ring.
   */
  announce(verdict: Verdict): boolean {
    if (this.cutOffFrom !== undefined && sameRing(verdict.ring, this.cutOffFrom)) return false;
    const known =
      this.resignation !== undefined && !verdict.quorate && sameRing(verdict.ring, this.verdict.ring);
    this.resignation = undefined;
    if (!known) this.publish(verdict);
    return !known;
  }

  /**
   * Called when this node is cut off from the ring, and reaches only these nodes. Returns whether it was quorate until
   * now.
   */
  cutOff(ring: RingId, left: readonly NodeId[]): boolean {
    this.cutOffFrom = ring;
    return this.resign(
      this.verdict,
      `cut off from the ring: nodes ${left.join(' ')} cannot have quorum alone`,
    );
  }

  /**
   * Called for a ring that cannot be quorate, whatever its synchronisation finds. Returns whether this node was quorate
   * until now.
   */
  tooSmall(view: View): boolean {
    return this.resign(view, `nodes ${view.members.join(' ')} cannot have quorum alone`);
  }

  /** Explains the verdict; undefined if the provider cannot do that. */
  explanation(): Explanation | undefined {
    const reason = this.resignation;
    return reason === undefined ? this.explain?.() : { quorate: false, reason, changes: [] };
  }

  private resign({ ring, members }: View, reason: string): boolean {
    if (!this.verdict.quorate) return false;
    this.resignation = reason;
    this.publish({ quorate: false, ring, members });
    return true;
  }

  private publish(verdict: Verdict): void {
    this.adopt(verdict);
    this.control.set(verdict.quorate);
    this.listener?.();
  }

  /** Adopts the verdict that another plugin's provider has given to the executive. */
  adopt(verdict: Verdict): void {
    if (verdict.quorate !== this.verdict.quorate) {
      const fields = { members: verdict.members };
      if (verdict.quorate)
        logNotice(this.logger, 'This node is in the primary component and provides service', fields);
      else this.logger.warn('This node is not in the primary component and provides no service', fields);
    }
    this.verdict = verdict;
  }
}

export const Primary = Symbol.for('@coterie/engine-quorum/PrimaryComponent@1') as Token<PrimaryComponent>;
