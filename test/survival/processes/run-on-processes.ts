import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Timing } from '../driver.js';
import { Run, type Outcome } from '../run.js';
import type { Schedule } from '../schedule.js';
import { ProcessDriver } from './driver.js';
import type { Tuning } from './node.js';

/** A token timeout that a busy machine meets, and shorter waits, so that more schedules fit in an hour. */
const TUNING: Tuning = {
  totem: { token: 1500, token_coefficient: 0, quarantine: 'yes' },
  quorum: { founding_timeout: 4000, handover_timeout: 8000 },
};
const TIMING: Timing = { deadlineMs: 90_000, settleMs: 14_000, pollMs: 400 };

/** After a violation or an error, the story and the logs stay in a folder. */
export async function runOnProcesses({ setup, steps }: Schedule, signal: AbortSignal): Promise<Outcome> {
  const driver = await ProcessDriver.create(setup, TUNING, TIMING, signal);
  const began = new Date().toISOString();
  const run = new Run(driver, setup);
  let passed = false;
  try {
    const outcome = await run.play(steps);
    passed = outcome.violations.size === 0;
    return outcome;
  } finally {
    const keep = !passed && !signal.aborted;
    writeFileSync(join(driver.folder, 'story'), [began, ...run.story, ''].join('\n'));
    if (keep) console.log(`The story and the logs of the following seed are in ${driver.folder}`);
    await driver.dispose(keep);
  }
}
