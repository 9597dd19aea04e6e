import type { FaultTarget } from '@coterie/test-support/ring-campaign/fault-target';
import { conclude } from '@coterie/test-support/ring-campaign/run';
import { setting } from '@coterie/test-support/ring-campaign/schedule';
import type { Script } from '@coterie/test-support/ring-campaign/script';
import type { Violation } from '@coterie/testkit';

export { applyFault } from '@coterie/test-support/ring-campaign/apply';
export { keepsRing } from '@coterie/test-support/ring-campaign/failover-check';
export { PromptnessCheck } from '@coterie/test-support/ring-campaign/promptness-check';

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
