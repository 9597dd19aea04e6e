import type { NodeId } from '../ring.js';
import type { EpochDecision } from './epoch-decision.js';
import { compareEpochs, type EpochId } from './epoch.js';
import { Flag } from './report.js';

// A non-voter of the last epoch may hold the last copy of a state in memory, so a reset waits for non-voters too. If a
// non-voter restarts and receives the state again, the records of its departure are out of date. A voter that sees this
// happen records the non-voter's return instead. The last voter to stop stays up for at most 3 s, so that it can hear
// the non-voters leave.

export const NON_VOTER_FLAGS: number = Flag.nonVotersLeft | Flag.nonVoterReturned;

/**
 * Tracks which non-voters of the last epoch may still run with its state. Only a later epoch would drop them from the
 * configuration, and none begins when all nodes stop. So each node persists whether it has seen all of them leave.
 */
export class NonVoterCopies {
  /** 0, or one of {@link NON_VOTER_FLAGS}. */
  flags = 0;
  private epoch: EpochId | undefined;
  /** Undefined until this process has been on a ring with the state of that epoch. */
  private holders: Set<NodeId> | undefined;

  get mayRemain(): boolean {
    return (this.holders?.size ?? 0) > 0;
  }

  recover(epoch: EpochId, flags: number): void {
    this.epoch = epoch;
    this.flags = flags & NON_VOTER_FLAGS;
  }

  /** Call it after each report. */
  follow(decision: EpochDecision, me: NodeId): void {
    const { id, members } = decision.config!;
    if (this.epoch === undefined || compareEpochs(id, this.epoch) !== 0) {
      this.recover(id, 0);
      this.holders = undefined;
    }
    // Without the state, a ring gives nobody a copy.
    if (!decision.hasLastEpoch) return;
    const hadLeft = this.flags === Flag.nonVotersLeft;
    const nonVoters = (nodes: Iterable<NodeId>): NodeId[] =>
      [...nodes].filter((node) => !decision.isVoter(node));
    const holders = (this.holders ??= new Set(hadLeft ? [] : nonVoters(members)));
    const hadHolders = holders.size > 0;
    for (const node of nonVoters(decision.reports.keys()))
      if (decision.says(node, Flag.leaving)) holders.delete(node);
      else holders.add(node);
    if (!decision.isVoter(me)) return;
    const hasRestarted = (node: NodeId): boolean =>
      decision.reports.has(node) && !decision.says(node, Flag.uninterrupted);
    if (holders.size === 0 && hadHolders) this.flags = Flag.nonVotersLeft;
    // Another voter may have seen it leave.
    else if (decision.reason === undefined && [...holders].some(hasRestarted))
      this.flags = Flag.nonVoterReturned;
  }
}
