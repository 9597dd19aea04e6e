import type { NodeId } from '@coterie/sdk';
import { runScript, type Script, type Step } from '@coterie/test-support/ring-campaign/index';
import { drawPlan, runPlan, type Plan } from '../../resignations.js';
import { runEpisode } from '../../ring-changes/run.js';
import { lines } from './script.js';

/** An idle ring of five nodes over knet, which leaves the faults four seconds to act. */
function script(...steps: readonly Step[]): () => Promise<string[]> {
  const whole: Script = {
    cluster: { nodes: 5, transport: 'knet' },
    token: 1000,
    forgetful: false,
    latency: 0.2,
    talk: { seed: 1, every: 100, chance: 0, size: 50, share: 1 },
    ring: true,
    steps: [...steps, { at: steps.at(-1)!.at + 4000, fault: { kind: 'nothing' } }],
  };
  return async () => lines((await runScript(whole)).violations);
}

/** The token is lost behind the victim, which stays alone. The minorities merge as soon as all their nodes have resigned. */
function resignations(
  victim: NodeId,
  minorities: readonly NodeId[][],
  dying: Plan['dying'],
): () => Promise<string[]> {
  const awaited = minorities.flat().length;
  const plan: Plan = {
    nodes: awaited + 1,
    transport: 'udpu',
    idleMs: 3000,
    victim,
    isStaggered: true,
    losesToken: true,
    minorities,
    awaited,
    dying,
    silent: [],
    mergeAfterMs: 5,
  };
  return async () => lines(await runPlan(plan));
}

export const scripts = {
  mute: script({ at: 2000, fault: { kind: 'mute', node: 2 } }),
  earlyGather: script(
    { at: 1000, fault: { kind: 'leave', node: 5 } },
    { at: 2000, fault: { kind: 'partition', groups: [[1], [2, 3, 4, 5]] } },
    { at: 2000, fault: { kind: 'start', node: 5 } },
  ),
  cutInMerge: () =>
    runEpisode({ cause: 'merge', step: 'install 1', victim: 4, fault: 'cut', returns: true, unequal: false }),
  pauseWithLongTimeouts: () =>
    runEpisode({
      cause: 'kill',
      step: 'synchronised 4',
      victim: 4,
      fault: 'pause',
      returns: false,
      unequal: true,
    }),
  mergeAfterResignation: resignations(2, [[1], [3]], []),
  deathAfterEviction: resignations(
    5,
    [
      [1, 2, 6],
      [3, 4, 7],
    ],
    'evictors',
  ),
};

export async function random(seed: number): Promise<string[]> {
  return lines(await runPlan(drawPlan(seed), seed));
}
