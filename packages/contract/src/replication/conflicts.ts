import type { NodeId } from '../ring.js';
import { compareVersions, isRolledOut, sameHistory } from './epoch.js';
import { contains } from './log-summary.js';
import { most } from './majority.js';
import {
  Flag,
  allHave,
  has,
  historyOf,
  isProvisional,
  longestList,
  type Report,
  type Reports,
} from './report.js';
import { sameSide, type Side } from './sides.js';

interface Member {
  readonly node: NodeId;
  readonly side: Side;
}

/** Members whose states cannot replace each other. */
export interface Conflict {
  /** The members with the best-supported history. `others` are the members whose states it cannot replace. */
  readonly supporters: readonly NodeId[];
  readonly others: readonly NodeId[];
  /** The members that keep their states and take no part: all of them, unless exactly one history has a majority. */
  readonly excluded: readonly NodeId[];
}

/**
 * Finds the highest-ranking state that loses no acknowledged durable write of any member. Because majorities intersect,
 * that is normally the first. A foreign or rolled-back folder, or two quorate partitions, break that assumption.
 * @param ranked the members that have reported, best first; not empty
 */
export function resolve<M extends Member>(
  ranked: readonly M[],
  reports: Reports,
): { winner: M; conflict?: Conflict } {
  const reportOf = ({ node }: Member): Report => reports.get(node)!;
  const listed = longestList(reports);
  const options = [];
  for (const winner of ranked) {
    const report = reportOf(winner);
    if (winner !== ranked[0] && report.version.length === 0) continue;
    const followers = ranked
      .filter(
        (other) =>
          sameSide(winner.side, other.side) ||
          mayReplace(report, reportOf(other), other.side.size > 0, reports),
      )
      .map(({ node }) => node);
    if (followers.length === ranked.length) return { winner };
    const support = followers.filter((node) => sameHistory(historyOf(reports.get(node)!), historyOf(report)));
    options.push({ winner, followers, support, majority: most(listed, (node) => support.includes(node)) });
  }
  const { winner, followers, support, majority } = options.sort(
    (a, b) => b.support.length - a.support.length,
  )[0]!;
  const all = [...reports.keys()];
  const others = all.filter((node) => !followers.includes(node));
  const isClear = majority && !options.some((rival) => rival.majority && others.includes(rival.winner.node));
  const conflict = { supporters: support.sort((a, b) => a - b), others, excluded: isClear ? others : all };
  return { winner, conflict };
}

function mayReplace(winner: Report, loser: Report, changed: boolean, reports: Reports): boolean {
  const theirs = winner.version[0];
  const own = loser.version[0];
  if (historyOf(loser) === undefined || (theirs === undefined && own === undefined)) return true;
  if (!sameHistory(theirs?.id, historyOf(loser))) {
    // The loser has joined another history but has not received its state yet. Its flags describe the new history, and
    // its log the old one.
    if (loser.config.some(({ id }) => !sameHistory(id, historyOf(loser)))) return !loser.log?.lastWrite.index;
    const hasWrites = changed && has(loser, Flag.used);
    if (hasWrites && mustYield(winner, loser, reports)) return false;
    return !has(loser, Flag.durable) && !(hasWrites && has(winner, Flag.durable));
  }
  if (!changed || wasForcedOut(winner, loser)) return true;
  // A member may not know yet that its last write was acknowledged. Only a state that ranks as high may drop such a
  // write.
  if (compareVersions(theirs, own) < 0) return contains(winner.log, loser.log?.lastWrite) === true;
  return contains(winner.log, loser.log?.commit) ?? !has(loser, Flag.excluded);
}

/**
 * Whether `own` must not replace the writes of `other`, which belongs to another history. A history whose rollout is
 * incomplete yields to the one with which the cluster has continued since its nodes were given up. With discovery, the
 * epochs show which one that is: they are ring sequences, so unlike the founding times they do not depend on a clock.
 */
function mustYield(own: Report, other: Report, reports: Reports): boolean {
  if (!allHave(reports, Flag.discovers)) return isProvisional(own) && !isProvisional(other);
  const id = historyOf(own);
  const theirs = historyOf(other)!;
  if (id === undefined) return false;
  // Only the latest state of a history speaks for it. Otherwise each of two histories could have to yield.
  const ids = [...reports.values()].flatMap((report) => historyOf(report) ?? []);
  if (ids.some((each) => sameHistory(each, theirs) && each.epoch > theirs.epoch)) return false;
  return !has(own, Flag.used) || (isInRollout(own) && (!isInRollout(other) || id.epoch < theirs.epoch));
}

function isInRollout(report: Report): boolean {
  return isProvisional(report) || !isRolledOut(report.config[0], report.listed);
}

/** Whether an operator has used a force to give up the writes that only `loser` has. */
export function wasForcedOut(winner: Report, loser: Report): boolean {
  return (winner.log?.forces ?? 0) > (loser.log?.forces ?? 0);
}
