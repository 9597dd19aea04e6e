import type { Fault, FaultKind, Plan } from './plan.js';

interface Finding {
  readonly cause: string;
  readonly nodes: readonly number[];
  readonly or?: string;
}

/** What counts of the output of `coterie why --json`. */
export interface Answer extends Finding {
  /** The other faults of the same incident. */
  readonly also?: readonly Finding[];
}

/** What happened, measured without the histories. */
export interface Facts {
  /** A daemon was restarted, or a client has seen a new ring, since the first fault. */
  readonly changed: boolean;
  /** For each fault, the milliseconds until its repair or the question. */
  readonly lasted: readonly number[];
}

export type Grade = 'right' | 'unknown' | 'wrong';

const causes: Readonly<Record<FaultKind, string>> = {
  ...{ kill: 'crash', power: 'crash', stop: 'goodbye', pause: 'pause', key: 'key' },
  ...{ cable: 'cut', firewall: 'cut', 'one-way': 'one-way', loss: 'loss' },
};

/** A ring may ride out a fault that is shorter: about two token timeouts, in milliseconds. */
const NOTICED = 9000;

/**
 * `wrong`: it names a fault that there was not, or a node that had none, or it passes over a fault without saying "unknown".
 * `right`: it names every fault that must have changed the membership, and says "unknown" about nothing.
 */
export function grade(plan: Plan, facts: Facts, answer: Answer | undefined): Grade {
  if (answer === undefined) return 'wrong';
  const findings = [answer, ...(answer.also ?? [])];
  // The last change is still the boot.
  if (!facts.changed && findings.every(({ cause }) => cause === 'start' || cause === 'merge')) return 'right';
  const claims = findings.filter(
    ({ cause, nodes }) => cause !== 'unknown' && (cause !== 'loss' || nodes.length > 0),
  );
  const isTrue = (claim: Finding) =>
    plan.faults.some((fault) => names(claim, fault, plan) || isRestartFor(fault, claim));
  if (!claims.every(isTrue)) return 'wrong';
  if (findings.some(({ cause }) => cause === 'loss') && !plan.faults.some(({ kind }) => kind === 'loss'))
    return 'wrong';
  if (claims.length < findings.length) return 'unknown';
  const isTold = (fault: Fault, i: number) =>
    !mustBeNamed(fault, facts.lasted[i]!, plan) || claims.some((claim) => names(claim, fault, plan));
  return plan.faults.every(isTold) ? 'right' : 'wrong';
}

function names({ cause, nodes, or }: Finding, fault: Fault, plan: Plan): boolean {
  // "Killed or hangs" is all that can be said of a daemon that is still stopped.
  if (cause !== causes[fault.kind] && (fault.repaired || or !== causes[fault.kind])) return false;
  if (fault.kind === 'one-way') return nodes.join() === `${fault.node},${fault.peer}`;
  if (!nodes.includes(fault.node)) return false;
  // With a second fault, no third node may be left to tell at which end a path is broken.
  const isPath = cause === 'cut' || cause === 'loss' || cause === 'key';
  return nodes.length === 1 || (isPath && plan.faults.length > 1);
}

/** A key is changed by a clean restart. */
function isRestartFor({ kind, node }: Fault, { cause, nodes }: Finding): boolean {
  return kind === 'key' && cause === 'goodbye' && nodes.join() === `${node}`;
}

function mustBeNamed({ kind, peer }: Fault, lasted: number, plan: Plan): boolean {
  if (kind === 'kill' || kind === 'power' || kind === 'stop') return true;
  // Retransmissions can hide any loss, and a path to a node that is out carries nothing.
  if (kind === 'loss' || (kind === 'one-way' && plan.faults.some(({ node }) => node === peer))) return false;
  return lasted >= NOTICED;
}
