import type { NodeId } from '@coterie/sdk';
import type { NodeHistory } from '@coterie/sdk/history';
import {
  NONE,
  alignClocks,
  beforeRestart,
  changesOf,
  incidentOf,
  isGrowth,
  withAbsences,
  withSequel,
  type Change,
  type Incident,
} from './changes.js';
import { diagnose, ledBy } from './diagnose.js';
import { lifeAt } from './lives.js';
import { ownDeath, type DaemonState } from './own-death.js';
import { withQuarantines } from './quarantine.js';
import { Subject, ownRestart } from './subject.js';
import { causes, type Verdict } from './verdict.js';
import { Witness } from './witness.js';

/** Milliseconds before the others noticed a fault in which it may have begun. */
const UNNOTICED = 30_000;

/**
 * Why the membership changed: the pure function from what the nodes have recorded to a verdict.
 * @param own the node whose changes are meant
 * @param ring the change that made this ring; the last one if undefined
 * @param daemon that of `own`
 * @returns undefined if there is no such change
 */
export function explain(
  own: NodeHistory,
  others: readonly NodeHistory[] = [],
  ring?: string,
  daemon: DaemonState = 'running',
): Verdict | undefined {
  const aligned = alignClocks(own, others).slice(1);
  const at = changesOf(own).findLast((change) => change.ring === ring)?.at ?? Infinity;
  const life = lifeAt(at, own, aligned);
  return verdictOn(changesOf(life.own), [life.own, ...aligned], life.to, ring, daemon);
}

/** Explains one incident after the other, from the last one back. Each comes with its changes. */
export function* explainEach(
  whole: NodeHistory,
  others: readonly NodeHistory[],
): Generator<readonly [Verdict, readonly Change[]], void> {
  const aligned = alignClocks(whole, others).slice(1);
  for (let rest = changesOf(whole); rest.length > 0;) {
    const last = rest.at(-1)!;
    const { own, from, to } = lifeAt(last.at, whole, aligned);
    // The next incident begins when the node leaves this ring.
    const next = own.records.findIndex(({ kind, at }) => kind === 'left' && at > last.at);
    const before = next < 0 ? own : { ...own, records: own.records.slice(0, next) };
    const changes = rest.filter(({ at }) => at >= from);
    const verdict = verdictOn(changes, [before, ...aligned], to, undefined, 'running')!;
    yield [verdict, changes.slice(-verdict.changes)];
    rest = rest.slice(0, -verdict.changes);
  }
}

/**
 * @param all the changes of the node whose history is the first
 * @param until the time after which records belong to a later incident
 */
function verdictOn(
  all: readonly Change[],
  histories: readonly NodeHistory[],
  until: number,
  ring: string | undefined,
  daemon: DaemonState,
): Verdict | undefined {
  const own = histories[0]!;
  const found = incidentOf(all, ring);
  if (found === undefined) return undefined;
  const ended = (each: Incident): Incident => ({ ...each, to: Math.min(each.to, until) });
  const near = ended(found);
  const whole = withDowntime(withAbsences(all, near, ring), histories);
  const incident = ended(ring === undefined ? withSequel(whole, histories) : whole);
  const witness = new Witness(histories, incident);
  const witnesses = {
    whole: witness,
    near: new Witness(histories, near),
    since: ring === undefined ? witness.until(Math.max(incident.to, own.records.at(-1)!.at)) : witness,
  };
  const restart = ring === undefined ? ownRestart(histories, near, incident) : undefined;
  const subject = restart || isGrowth(incident.change) ? undefined : new Subject(histories, incident);
  const faults = withQuarantines(own, witness, diagnose(own.node, witnesses, subject));
  const past = restart === undefined ? faults : ledBy(restart, faults);
  const death = ring === undefined ? ownDeath(histories, incident, daemon) : undefined;
  // What had ended before the death is no part of it.
  const findings = death === undefined ? past : ledBy(death, isGrowth(all.at(-1)!) ? [] : faults);
  const [finding, ...also] = findings.map((each) => ({ ...each, advice: causes[each.cause] }));
  const { changes, first } = incident;
  const change = (death ?? restart) === undefined ? incident.change : all.at(-1)!;
  // A node that has started again sees the others join its ring, although they have never left.
  const title = titleOf(witness, change, restart !== undefined && isGrowth(change) ? own.node : undefined);
  return { ...finding!, title, change, changes, first, also };
}

/** A node that has restarted has not seen itself go. The others have. */
function withDowntime(incident: Incident, [own, ...others]: readonly NodeHistory[]): Incident {
  const last = beforeRestart(own!, incident);
  if (last === undefined) return incident;
  const lostBy = ({ records }: NodeHistory, node: NodeId): number =>
    records.find((record) => record.at > last.at && record.kind === 'ring' && record.left.includes(node))
      ?.at ?? Infinity;
  const went = last.kind === 'end' ? last.at : Math.min(...others.map((other) => lostBy(other, own!.node)));
  return { ...incident, from: Math.min(incident.from, went - UNNOTICED) };
}

function titleOf(
  witness: Witness,
  { ring, members, left, joined, quorate }: Change,
  restarted?: NodeId,
): string {
  const quorum = quorate === undefined ? '' : quorate ? ', quorate' : ', not quorate';
  if (ring === NONE) return `the ring of ${witness.list(left)} broke, and no new ring has formed`;
  const now = `ring ${ring}: ${witness.list(members)}${quorum}`;
  if (restarted !== undefined) return `${witness.name(restarted)} started again (${now})`;
  // Who was away for a moment only has left and joined.
  const gone = left.filter((node) => !members.includes(node));
  const come = joined.filter((node) => !left.includes(node));
  const news = [
    ...(gone.length > 0 ? [`${witness.list(gone)} left the ring`] : []),
    ...(come.length > 0 ? [`${witness.list(come)} joined the ring`] : []),
  ];
  const what = news.length > 0 ? news.join(', ') : 'the same members formed a new ring';
  return `${what} (${now})`;
}
