import { ROOT_URL } from '@coterie/test-support';
import type { Script, Violation } from '@coterie/testkit';
import type * as apply from '../../../../packages/testkit/dist/campaign/apply.js';
import type * as failover from '../../../../packages/testkit/dist/campaign/failover-check.js';
import type { FaultTarget } from '../../../../packages/testkit/dist/campaign/fault-target.js';
import type * as promptness from '../../../../packages/testkit/dist/campaign/promptness-check.js';
import type * as run from '../../../../packages/testkit/dist/campaign/run.js';
import type * as schedule from '../../../../packages/testkit/dist/campaign/schedule.js';

const internal = (name: string): Promise<unknown> =>
  import(new URL(`packages/testkit/dist/campaign/${name}.js`, ROOT_URL).href);
export const { applyFault } = (await internal('apply')) as typeof apply;
export const { keepsRing } = (await internal('failover-check')) as typeof failover;
export const { PromptnessCheck } = (await internal('promptness-check')) as typeof promptness;
const { conclude } = (await internal('run')) as typeof run;
const { setting } = (await internal('schedule')) as typeof schedule;

export const TOKEN_MS = 500;

/**
 * Returns a script with the programs and checkers of a random schedule. Unlike with `runScript`, its faults can wait
 * for a state of the protocol, and its programs send only when they are told to.
 */
export function script(
  options: Script['cluster'],
  faults: (target: FaultTarget) => Promise<void> | void,
): () => Promise<string[]> {
  return async () => {
    const cluster = { ...options, config: { totem: { token: TOKEN_MS, ...options.config?.totem } } };
    const talk = { seed: 1, every: 50, chance: 0, size: 50, share: 1 };
    const target = setting({ cluster, talk, token: TOKEN_MS, forgetful: false, latency: 1, safe: 1 }, {});
    const { world, workload } = target;
    world.start();
    if (await world.runUntil(() => world.stable && workload.complete, 10 * TOKEN_MS, 5)) {
      // Lets the transport measure its links.
      await world.run(2 * TOKEN_MS);
      await faults(target);
    } else world.trace.violate('L1', 'the first ring does not form');
    return lines((await conclude(target)).violations);
  };
}

/** Each program sends a message in each round. */
export async function talk({ world, workload }: FaultTarget, rounds: number, bytes: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const program of workload.members) program.say(bytes);
    await world.run(10);
  }
}

export function lines(violations: readonly Violation[]): string[] {
  return violations.map(({ property, message }) => `${property}: ${message}`);
}
