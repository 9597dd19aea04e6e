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

/** A quorum provider's decision on whether this node's partition is quorate. */
export interface Verdict extends View {
  readonly quorate: boolean;
}

/**
 * Passes the verdicts of this plugin's quorum providers to the quorum engine and to the executive. The quorum engine's
 * clients receive each verdict before the provider's own clients do.
 */
export class PrimaryComponent {
  verdict: Verdict = { quorate: false, ring: { representative: 0, sequence: 0 }, members: [] };
  /** Explains the current verdict. It is undefined if the provider offers no explanations. */
  explain: (() => Explanation) | undefined;
  /** Counts the votes. It is undefined if the provider does not use votes. */
  countVotes: (() => VoteCount) | undefined;
  quorateWithout: Votes['quorateWithout'];
  device: Votes['device'];
  /**
   * The reason why this node gave up quorum without waiting for the provider's verdict. It is reset to undefined when
   * the provider has decided on a later ring.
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
   * Records and publishes the provider's verdict. Returns false if the verdict is ignored because this node has already
   * given up quorum in that ring.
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
   * Gives up quorum because this node is cut off from the ring, and can reach only the nodes in `left`. Returns whether
   * this node was quorate until now.
   */
  cutOff(ring: RingId, left: readonly NodeId[]): boolean {
    this.cutOffFrom = ring;
    return this.resign(
      this.verdict,
      `cut off from the ring: nodes ${left.join(' ')} cannot have quorum alone`,
    );
  }

  /**
   * Gives up quorum because the new ring cannot be quorate, whatever the result of its synchronisation. Returns whether
   * this node was quorate until now.
   */
  tooSmall(view: View): boolean {
    return this.resign(view, `nodes ${view.members.join(' ')} cannot have quorum alone`);
  }

  /** Returns an explanation of the current verdict, or undefined if the provider cannot give one. */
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

  /**
   * Stores a verdict and logs any change of quorum, without notifying the executive. The quorum engine calls this
   * directly when the provider belongs to another plugin, which has already notified the executive.
   */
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
