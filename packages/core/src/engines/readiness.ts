import type { EngineProblem, ObservedEngine } from '@coterie/contract';
import { RETIRED, type Inventory } from './inventory.js';
import type { Problem } from './participation.js';
import type { RunningEngine } from './running-engine.js';
import { FIRST_FREE_SERVICE } from './service-numbers.js';

/** Whether a replicated engine serves on this node. */
export interface Readiness {
  readonly name: string;
  /** Why it does not serve, as a sentence. */
  readonly waiting: string | undefined;
  readonly problems: readonly Problem[];
  /** Whether `waiting` only repeats one of the problems. */
  readonly waitsForProblem?: boolean;
}

export function readinessOf({
  identity: { name, service },
  engine,
  participation,
}: RunningEngine): Readiness {
  const { suspended, excluded, unloaded, verdict, backlog, custodian } = participation;
  const why = participation.disabled ? suspended : (excluded ?? suspended);
  // The conflict is between other members.
  if (why !== undefined && why === excluded && verdict?.code === undefined)
    return { name, waiting: `${name} is suspended: ${why}`, problems: [] };
  if (why !== undefined && (engine.sync !== undefined || unloaded !== undefined))
    return blocked(name, unloaded ?? (why === excluded ? 'conflict' : 'failed'), `is suspended: ${why}`);
  // A cluster that uses only corosync's services needs no quorum provider, although the built-in engines are installed.
  const isSpare = participation.lacksProvider && service < FIRST_FREE_SERVICE;
  if (isSpare || custodian?.dormant) return { name, waiting: undefined, problems: [] };
  const problems = [...participation.problems.values()];
  const earlier =
    (verdict?.kind === 'writable' ? undefined : verdict?.reason) ??
    (backlog && 'still gets its state from the other members');
  const problem = earlier === undefined ? problems.find(({ serves }) => !serves) : undefined;
  const reason = earlier ?? problem?.text ?? verdict?.unready;
  return { name, waiting: reason && `${name} ${reason}`, problems, waitsForProblem: problem !== undefined };
}

/** Returns the engines that this node should run, but has no instance of. */
export function absentEngines(inventory: Inventory): readonly Readiness[] {
  const remedy = `Install it, or name it in ${RETIRED}`;
  return [
    ...[...inventory.banned].map(([name, why]) => blocked(name, 'failed', `is suspended: ${why}`)),
    ...[...inventory.missing()].map(([name, { why, needed }]): Readiness => {
      const text = `is missing, but ${why}. ${remedy}`;
      return needed
        ? blocked(name, 'missing', text)
        : { name, waiting: undefined, problems: [{ kind: 'missing', text, serves: true }] };
    }),
  ];
}

export function observed(readiness: Readiness, clients: number, serving: boolean): ObservedEngine {
  const { name, waiting, problems } = readiness;
  return {
    name,
    clients,
    serving,
    ...(waiting && { waiting }),
    ...(problems.length > 0 && { problems: problems.map(({ kind }) => kind) }),
  };
}

function blocked(name: string, kind: EngineProblem, text: string): Readiness {
  return {
    name,
    waiting: `${name} ${text}`,
    problems: [{ kind, text, serves: false }],
    waitsForProblem: true,
  };
}
