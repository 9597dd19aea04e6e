import type { Rule } from '../oracle.js';
import { Run, type Outcome } from '../run.js';
import type { Schedule } from '../schedule.js';
import { SimulatedDriver } from './driver.js';

/** @param withLogs the story includes the logs of the nodes */
export async function simulate({ seed, setup, steps }: Schedule, withLogs = false): Promise<Outcome> {
  const driver = new SimulatedDriver(setup, seed);
  const outcome = await driver.time.run(new Run(driver, setup).play(steps));
  const logs = driver.logs();
  const violations = new Map(outcome.violations);
  const invariant = logs.find((line) => line.includes('COTERIE_E_STATE_INVARIANT'));
  if (invariant !== undefined) violations.set('invariant', invariant);
  const story = [...outcome.story, ...(withLogs ? logs : [])].sort((a, b) => parseFloat(a) - parseFloat(b));
  return { ...outcome, violations, story };
}

/** Drops each step without which the schedule still violates the rule. */
export async function shrink(schedule: Schedule, rule: Rule): Promise<Schedule> {
  const founding = schedule.steps.find((step) => step.do === 'recover');
  let shortest = schedule;
  for (const step of schedule.steps.toReversed()) {
    if (step === founding) continue;
    const shorter = { ...shortest, steps: shortest.steps.filter((other) => other !== step) };
    if ((await simulate(shorter)).violations.has(rule)) shortest = shorter;
  }
  return shortest === schedule ? schedule : shrink(shortest, rule);
}
