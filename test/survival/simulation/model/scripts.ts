/** Fixed schedules for the bugs of test/simulation/planted. The model judges their transitions. */
import { generate } from '../../generate.js';
import { PROBE, RECOVER, SOLE_VOTER, THREE_DAEMONS } from '../../scenarios.js';
import type { Schedule, Step } from '../../schedule.js';
import { simulate } from '../simulate.js';
import { record, rejected } from './trace.js';

const nodes = [2, 3];

export const scripts = {
  majorityWithoutEngine: script(
    RECOVER,
    { do: 'crash', nodes },
    { do: 'uninstall', nodes },
    { do: 'start', nodes },
    PROBE,
  ),
  newVoters: script(...SOLE_VOTER, { do: 'start', nodes }, PROBE),
};

export function random(seed: number): Promise<string[]> {
  return rejectedIn(generate(seed));
}

function script(...steps: readonly Step[]): () => Promise<string[]> {
  return () => rejectedIn({ seed: 1, incidents: [], setup: THREE_DAEMONS, steps });
}

async function rejectedIn(schedule: Schedule): Promise<string[]> {
  const transitions = await record(async () => void (await simulate(schedule)));
  return rejected(transitions).map(({ kind, given, result }) => `${kind}: ${given} -> ${result}`);
}
