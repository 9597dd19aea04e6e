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
} from '@coterie/sdk';
import type { Explanation } from './explanation.js';

/** The last decision of the provider about this node's partition. */
export interface Verdict {
  readonly quorate: boolean;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

/**
 * Through this object, a provider of this plugin tells its decisions to the quorum service and the executive. The clients of the
 * quorum service get them before those of the provider.
 */
export class PrimaryComponent {
  verdict: Verdict = { quorate: false, ring: { representative: 0, sequence: 0 }, members: [] };
  /** Explains the verdict, if the provider can do that. */
  explain: (() => Explanation) | undefined;
  /** Counts the votes, if the provider decides by votes. */
  countVotes: (() => VoteCount) | undefined;
  /** Why quorum was given up ahead of the provider's decision. Undefined once it has decided about a later ring. */
  private resignation: string | undefined;
  /** The ring that this node was cut off from. What the provider still decides about it does not count. */
  private cutOffFrom: RingId | undefined;
  private listener: (() => void) | undefined;

  constructor(
    @inject(QuorumControl) private readonly control: QuorumControl,
    @inject(Logger) private readonly logger: Logger,
  ) {}

  onVerdict(listener: () => void): void {
    this.listener = listener;
  }

  /** The provider has decided. Returns false if that is no news, because quorum on this ring was given up before. */
  announce(verdict: Verdict): boolean {
    if (this.cutOffFrom !== undefined && sameRing(verdict.ring, this.cutOffFrom)) return false;
    const known =
      this.resignation !== undefined && !verdict.quorate && sameRing(verdict.ring, this.verdict.ring);
    this.resignation = undefined;
    if (!known) this.tell(verdict);
    return !known;
  }

  /** This node is cut off from the ring, and only these nodes are left. Returns true if it was quorate until now. */
  cutOff(ring: RingId, left: readonly NodeId[]): boolean {
    this.cutOffFrom = ring;
    return this.resign(
      this.verdict,
      `cut off from the ring: nodes ${left.join(' ')} cannot have quorum alone`,
    );
  }

  /** A ring was installed that cannot be quorate, however long it synchronises. Returns true if this node was quorate until now. */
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
    this.tell({ quorate: false, ring, members });
    return true;
  }

  private tell(verdict: Verdict): void {
    this.adopt(verdict);
    this.control.set(verdict.quorate);
    this.listener?.();
  }

  /** Takes the verdict of a provider that belongs to another plugin and has told it to the executive. */
  adopt(verdict: Verdict): void {
    if (verdict.quorate !== this.verdict.quorate) {
      this.logger[verdict.quorate ? 'info' : 'warn'](
        verdict.quorate
          ? 'This node is in the primary component and provides service'
          : 'This node is not in the primary component and provides no service',
        { members: verdict.members },
      );
    }
    this.verdict = verdict;
  }
}

export const Primary = Symbol.for('@coterie/engine-quorum/PrimaryComponent@1') as Token<PrimaryComponent>;
