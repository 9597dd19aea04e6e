import { CoterieError } from '../diagnostics/coterie-error.js';
import { INVARIANT } from '../ports/supervisor.js';
import { represented } from './delegation.js';
import type { EpochDecision } from './epoch-decision.js';
import { compareEpochs, sameHistory, type EpochId } from './epoch.js';
import { contains, type LogSummary } from './log-summary.js';
import { most } from './majority.js';
import type { Report } from './report.js';

/**
 * What one node can check of the invariants in docs/internals/replication.md. Each check runs before the step that would do harm,
 * and a violation suspends the engine, with its files as they are. A ring in which a member has no epochs is not
 * checked.
 */

/** Invariant 2, recounted from the reports when an epoch becomes writable. */
export function assertConfirmed({ config, reports, moved }: EpochDecision): void {
  const saved = [...reports].filter(([, report]) => report.saved > 0).map(([node]) => node);
  const ids = [...saved, ...[...moved].flatMap(([id, member]) => (saved.includes(member) ? id : []))];
  const votes = [...ids, ...represented(config!, new Set(ids), reports)];
  assert(
    saved.length === reports.size || most(config!.voters, (voter) => votes.includes(voter)),
    `epoch ${config!.id.epoch} is writable, although only nodes [${saved.join(' ')}] have saved it`,
  );
}

/** Invariants 3 and 4: within a history, neither the epoch that a node knows nor that of its store goes back. */
export function assertNotEarlier(next: EpochId, known: EpochId | undefined, what: string): void {
  assert(
    !sameHistory(next, known) || compareEpochs(next, known!) >= 0,
    `${what} would go back from epoch ${known?.epoch} to ${next.epoch}`,
  );
}

/** Invariant 5, from the commit point in this node's memory. */
export function assertKeepsCommit(winner: Report, own: EpochId | undefined, log: LogSummary): void {
  if (!sameHistory(winner.version[0]?.id, own) || (winner.log?.forces ?? 0) > log.forces) return;
  assert(
    contains(winner.log, log.commit) !== false,
    `its state would be replaced by one that lacks the acknowledged write ${log.commit.index} of ring ${log.commit.ring}`,
  );
}

/** Invariants 1 and 4: a store gets only the state of the epoch that is writable now. */
export function assertCommittable(head: EpochId, decision: EpochDecision): void {
  assert(
    decision.writable && compareEpochs(head, decision.config!.id) === 0,
    `its store would get a state of epoch ${head.epoch}, which is not the writable epoch of its ring`,
  );
}

function assert(holds: boolean, violation: string): void {
  if (!holds) throw new CoterieError(INVARIANT, violation);
}
