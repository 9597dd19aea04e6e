import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { interruption, paint } from '@coterie/cli-kit';
import {
  Results,
  allExhaustive,
  describeRun,
  describeScript,
  runCampaign,
  type CampaignOptions,
  type Failure,
  type ResultsData,
} from '../index.js';
import { Progress, duration } from './progress.js';
import type { Replayed } from './replay.js';
import type { Seeds } from './seeds.js';

/** Milliseconds between two updates of the results file. */
const SAVE_INTERVAL = 5000;

/** The output of a campaign with --json. */
type CampaignJson = ResultsData & { readonly complete: boolean };

type CampaignFlags = Pick<CampaignOptions, 'workers' | 'transport'> & {
  readonly results?: string | undefined;
};

/** Runs campaigns and single schedules, and prints their results. */
export class Simulations {
  constructor(private readonly print: (line: string) => void) {}

  async campaign(
    seeds: Seeds | undefined,
    systematic: boolean,
    { results: file, workers = availableParallelism(), transport }: CampaignFlags,
  ): Promise<CampaignJson> {
    const results = file === undefined ? new Results() : Results.open(file, transport);
    const exhaustive = systematic ? await allExhaustive(transport) : [];
    const places = [0, exhaustive.length - 1] as const;
    const total = exhaustive.length + (seeds === undefined ? 0 : seeds[1] - seeds[0] + 1);
    const done = () =>
      results.exhaustive.count(places) + (seeds === undefined ? 0 : results.seeds.count(seeds));
    if (done() > 0) this.print(`Resuming ${file}: ${done()} of ${total} schedules are done.`);
    const progress = new Progress(results, total, done);
    let saved = performance.now();
    try {
      await runCampaign({
        seeds,
        exhaustive,
        workers,
        transport,
        results,
        signal: interruption(),
        onProgress: () => {
          progress.update();
          if (file === undefined || performance.now() - saved < SAVE_INTERVAL) return;
          results.save(file);
          saved = performance.now();
        },
        onFailure: (failure, account) => {
          progress.clear();
          this.showFailure(failure, account, dirname(file ?? '.'));
        },
      });
    } finally {
      progress.clear();
      if (file !== undefined) results.save(file);
    }
    const left = total - done();
    const { failures } = results;
    if (left > 0 || failures.length > 0) process.exitCode = 1;
    this.sumUp(results, left, file);
    return { ...results.toJSON(), complete: left === 0 };
  }

  /** Prints a failure, the end of its trace, and how to repeat it. */
  private showFailure(
    { name, kind, what, script }: Failure,
    account: string | undefined,
    folder: string,
  ): void {
    this.print(`${paint.bad(`Schedule ${name}: ${kind}`)}\n${account ?? what}`);
    this.print(`To reproduce it: npm run sim -- --replay ${name}`);
    if (script === undefined) return;
    const file = join(folder, `coterie-sim-${name}.json`);
    writeFileSync(file, `${JSON.stringify(script, undefined, 1)}\n`);
    this.print(
      `The shortest schedule found:\n${describeScript(script)}\nTo reproduce it: npm run sim -- --schedule ${file}\n`,
    );
  }

  private sumUp({ figures, failures, pairs }: Results, left: number, file: string | undefined): void {
    const { random, exhaustive, events, packets, simulated, seconds } = figures;
    this.print(
      `${random} random and ${exhaustive} systematic schedules in ${duration(seconds)}, ` +
        `${((random + exhaustive) / seconds).toFixed(1)} per second: ${events} events, ${packets} packets, ` +
        `${duration(simulated / 1000)} simulated; ${pairs} state/event pairs covered.`,
    );
    if (failures.length === 0) this.print(paint.good(left > 0 ? 'No failures so far.' : 'No failures.'));
    else this.print(paint.bad(`Failed: ${failures.map(({ name }) => name).join(' ')}`));
    if (left > 0)
      this.print(
        `Interrupted, ${left} schedules are left${file === undefined ? '' : '; the same command resumes'}.`,
      );
  }

  /** Prints the whole trace of a schedule. */
  show({ name, run, description }: Replayed): object {
    if (description !== undefined) this.print(`${description}\n`);
    this.print(describeRun(run, Infinity));
    const { violations, trace, packets, duration: simulated } = run;
    const hash = trace.hash().toString(16).padStart(8, '0');
    if (violations.length > 0) process.exitCode = 1;
    this.print(`${name}: ${violations.length} violations, ${packets} packets, trace ${hash}`);
    return { name, violations, packets, simulated, events: trace.events.length, hash };
  }
}
