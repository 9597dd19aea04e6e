import type { CustodyVerdict } from '../ports/custody.js';
import type { NodeId } from '../ring.js';
import { wasForcedOut, type Conflict } from './conflicts.js';
import type { EpochDecision } from './epoch-decision.js';
import { Origin, sameHistory, type EpochId } from './epoch.js';
import { contains } from './log-summary.js';
import { Flag, allHave, has, historyOf, longestList, type Report } from './report.js';

export type Verdict = Omit<CustodyVerdict, 'voters'>;

export function verdictOf(decision: EpochDecision, self: NodeId, disksAreLate: boolean): Verdict {
  // A rollout must not yet treat a new voter as a replacement for the current ones.
  if (decision.writable && decision.awaitsNewVoters && !decision.config!.voters.includes(self))
    return {
      kind: 'writable',
      reason: '',
      unready: 'waits until its new voters have saved their votes and the state',
    };
  if (decision.writable || decision.withoutEpochs) return { kind: 'writable', reason: '' };
  if (decision.reason !== undefined) {
    const reason = `waits for the disk of ${named(decision.unsaved)}`;
    return { kind: disksAreLate ? 'waiting' : 'pending', reason };
  }
  if (!decision.some(Flag.quorate)) return { kind: 'pending', reason: 'waits for quorum' };
  // `absent` reads the nodelist of every member, which is too slow to do for each report of a large ring.
  const { absent, config, reports, voting, round } = decision;
  if (absent.length === 0 && decision.awaitsSpares)
    return { kind: 'pending', reason: 'waits for the spares that discovery lists' };
  if (absent.length === 0 && decision.awaitsLaterEpoch)
    return {
      kind: 'waiting',
      code: 'absentNodes',
      reason: `waits for the replicas that ran it before ${named(decision.returned)} lost contact, because they may have later writes. If they are gone, replace ${named(decision.returned)}`,
      force: `gives up the later writes of those replicas: ${startOf(decision)}`,
    };
  const emptied = [...reports.keys()].filter(
    (node) => !voting.has(node) || !decision.says(node, Flag.stored),
  );
  const holders = named(absent.length > 0 ? absent : emptied);
  const force = `gives up the writes that only ${holders} had: ${startOf(decision)}`;
  if (absent.length === 0) {
    const reason = `waits for an operator: the files of ${holders} are damaged or missing, and may have had later writes`;
    return { kind: 'waiting', code: 'lostFiles', reason, force };
  }
  const idle = absent.filter((node) => round.view.members.includes(node));
  const what = config === undefined ? 'a state already' : 'a later state';
  const listed = longestList(reports);
  const unlisted = absent.filter((node) => config?.voters.includes(node) && !listed.includes(node));
  const note =
    (idle.length > 0 ? ` (the engine does not run on ${named(idle)})` : '') +
    (unlisted.length > 0 && !decision.some(Flag.discovers)
      ? ` (put ${named(unlisted)} back into the nodelist)`
      : '');
  return {
    kind: 'waiting',
    code: 'absentNodes',
    reason: `waits for ${holders}, which may have ${what}${note}`,
    unused: !decision.some(Flag.used | Flag.durable) && !allHave(reports, Flag.timedOut),
    force,
  };
}

export function verdictOfConflict({ supporters, others }: Conflict, me: NodeId, own: Report): Verdict {
  const reason = `has acknowledged writes in different histories, on ${named(supporters)} and on ${named(others)}`;
  const id = historyOf(own);
  if (id === undefined || ![...supporters, ...others].includes(me))
    return { kind: 'waiting', reason: `${reason}: see the status there` };
  const force = `gives up the state of this node, of epoch ${id.epoch}, founded ${date(id)}: its durable part is set aside as a backup`;
  return { kind: 'waiting', code: 'conflict', reason, force };
}

/**
 * Describes what was lost when the new epoch began. Returns undefined if nothing was.
 * @param recoversOmitted whether the engine gets back later what the disks lack
 */
export function lossOf(decision: EpochDecision, recoversOmitted = false): string | undefined {
  const { reason, source } = decision;
  if (reason === 'founded' && decision.missed.length > decision.absent.length)
    return `discovery has given up ${named(decision.missed)}, which may have had the only copy of its state: it begins empty`;
  if (reason === 'continued' && decision.mayHaveMissedEpochs)
    return `discovery has given up replicas that may have had later writes: ${startOf(decision)}`;
  if (reason === 'reset' && decision.some(Flag.used))
    return `no member has its latest state: ${startOf(decision)}`;
  if (reason !== 'forced' && (recoversOmitted || source?.origin !== Origin.partialDisk)) return undefined;
  const { absent } = decision;
  const without = absent.length > 0 ? ` without ${named(absent)}` : '';
  if (reason === 'forced') return `forced on${without}: ${startOf(decision)}`;
  return absent.length > 0 ? `goes on from the disks${without}: what was in memory only is gone` : undefined;
}

/**
 * Explains why replacing this node's state loses writes. Returns undefined if the winner has all its acknowledged
 * writes.
 */
export function whyDiscarded(own: Report, winner: Report, changedInMinority: boolean): string | undefined {
  const ours = own.version[0]?.id;
  const theirs = winner.version[0]?.id;
  if (ours === undefined || theirs === undefined) return undefined;
  const { fork = 0, members = [] } = winner.config[0] ?? {};
  if (changedInMinority && !own.config[0]?.members.some((node) => members.includes(node)))
    return 'split brain: both sides of a partition had quorum';
  if (!has(own, Flag.used)) return undefined;
  if (!sameHistory(ours, theirs))
    return `its state, founded ${date(ours)}, has met one that was founded ${date(theirs)}`;
  const last = wasForcedOut(winner, own) ? own.log?.lastWrite : own.log?.commit;
  const isAhead =
    contains(winner.log, last) === false || (ours.generation < theirs.generation && ours.epoch > fork);
  return isAhead ? `the others have gone on without its state of epoch ${ours.epoch}` : undefined;
}

function startOf({ source }: EpochDecision): string {
  if (source === undefined) return 'it begins empty';
  return `it goes on from ${source.id.epoch === 0 ? 'the backup' : `epoch ${source.id.epoch}`}`;
}

function named(nodes: readonly NodeId[]): string {
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(' ')}`;
}

function date({ founded }: EpochId): string {
  return new Date(founded).toJSON() ?? `at ${founded}`;
}
