import type { NodeId } from '@coterie/sdk';
import type { Run } from './run.js';
import { runScript } from './schedule.js';
import type { Script, Step } from './script.js';

/** Default limit for the number of runs. */
const TRIES = 500;

export interface ShrinkOptions {
  /** The name of the property that a shortened schedule must still violate. */
  readonly property: string;
  /** The maximum number of runs. */
  readonly tries?: number;
  /** Called before each run. */
  readonly onTry?: () => void;
}

/** The smallest schedule found. */
export interface Shrunk {
  readonly script: Script;
  readonly run: Run;
  /** The number of runs that the search needed. */
  readonly tries: number;
}

/**
 * Searches for the shortest schedule that still violates the given property. The search removes nodes, then faults (by
 * delta debugging), and then messages and special settings, until nothing more can be removed. Resolves with undefined
 * if the original schedule does not violate the property.
 */
export async function shrink(script: Script, options: ShrinkOptions): Promise<Shrunk | undefined> {
  const { property, tries = TRIES, onTry } = options;
  let violating: Run | undefined;
  let tried = 0;
  // A candidate that violates the property replaces `script`.
  const adopt = async (candidate: Script): Promise<void> => {
    if (tried >= tries) return;
    tried++;
    onTry?.();
    // A schedule that cannot run does not count as a violation.
    const run = await runScript(candidate).catch(() => undefined);
    if (!run?.violations.some((violation) => violation.property === property)) return;
    script = candidate;
    violating = run;
  };
  await adopt(script);
  if (violating === undefined) return undefined;
  for (let before: Script | undefined; script !== before;) {
    before = script;
    for (const id of nodesOf(script).toReversed())
      if (nodesOf(script).length > 1) await adopt(withoutNode(script, id));
    // Ever smaller chunks of faults go, starting at the end: the faults after the violation go first.
    for (let size = script.steps.length; size >= 1; size = Math.floor(size / 2))
      for (let end = script.steps.length; end > 0; end -= size)
        await adopt({ ...script, steps: script.steps.toSpliced(Math.max(0, end - size), size) });
    for (const simplify of simplifications) {
      const candidate = simplify(script);
      if (JSON.stringify(candidate) !== JSON.stringify(script)) await adopt(candidate);
    }
  }
  return { script, run: violating, tries: tried };
}

const simplifications: readonly ((script: Script) => Script)[] = [
  (script) => ({ ...script, talk: { ...script.talk, chance: 0 } }),
  (script) => ({ ...script, talk: { ...script.talk, chance: script.talk.chance / 2 } }),
  (script) => ({ ...script, talk: { ...script.talk, size: Math.min(50, script.talk.size) } }),
  (script) => ({ ...script, cluster: { ...script.cluster, uptime: 0 } }),
  (script) => ({ ...script, cluster: { ...script.cluster, startSeq: 0 } }),
  (script) => ({ ...script, cluster: { ...script.cluster, config: { totem: { token: script.token } } } }),
  ({ windows: _, ...script }) => script,
  ({ safe: _, ...script }) => script,
  (script) => ({ ...script, latency: 1 }),
  (script) => ({ ...script, ring: true }),
];

function nodesOf({ cluster: { nodes } }: Script): readonly NodeId[] {
  return typeof nodes === 'number' ? Array.from({ length: nodes }, (_, i) => i + 1) : nodes;
}

function withoutNode(script: Script, id: NodeId): Script {
  const nodes = nodesOf(script).filter((each) => each !== id);
  const steps = script.steps.flatMap((step) => stepWithout(step, id) ?? []);
  return { ...script, cluster: { ...script.cluster, nodes }, steps };
}

function stepWithout(step: Step, id: NodeId): Step | undefined {
  const { at, fault } = step;
  if (fault.kind === 'partition') {
    const groups = fault.groups.map((group) => group.filter((each) => each !== id));
    return { at, fault: { ...fault, groups } };
  }
  const named = fault.kind === 'loss' ? fault.loss : fault;
  const involved =
    'node' in named ? [named.node] : 'from' in named || 'to' in named ? [named.from, named.to] : [];
  return involved.includes(id) ? undefined : step;
}
