import { temporaryFolder } from '@coterie/test-support';
import type { Host } from '@coterie/test-support/members/deployment';
import { Clock } from './clock.js';
import { LoadedDeployment } from './loaded-deployment.js';
import type { Sample } from './measures.js';
import { processUsage } from './resources.js';
import type { RingChange } from './ring-log.js';
import type { Results } from './tally.js';

export interface SoakOptions {
  /** Each gets a cluster. */
  readonly hosts: readonly Host[];
  readonly seconds: number;
  /** Multiplies the frequency of all work. */
  readonly rate: number;
  /** The pause between two restarts in a cluster. */
  readonly restartSeconds: number;
  /** The number of equal periods in each of which every kind of work has to make progress. */
  readonly periods: number;
  readonly onSample?: (sample: Sample) => void;
}

export interface ClusterResults extends Results {
  readonly host: Host;
  readonly restarts: number;
  readonly ringChanges: readonly RingChange[];
}

export interface Soak {
  readonly samples: readonly Sample[];
  readonly clusters: readonly ClusterResults[];
}

const SAMPLE_MS = 10_000;

/** Runs the clusters side by side. It rejects if a node ends by itself, or does not come back. */
export async function soak(options: SoakOptions): Promise<Soak> {
  const shared = { folder: temporaryFolder('coterie-soak-'), rate: options.rate, sampleMs: SAMPLE_MS };
  const samples: Sample[] = [];
  let clusters: ClusterResults[] = [];
  const run = async (all: readonly LoadedDeployment[]): Promise<void> => {
    const host = options.hosts[all.length];
    if (host !== undefined) return LoadedDeployment.of(host, shared, (next) => run([...all, next]));
    const clock = new Clock(options.seconds);
    const sample = (): void => {
      const { seconds } = clock;
      // Each `Deployment` imports the engine, so the generator has a heap probe too.
      const generator = { subject: 'generator', seconds, ...processUsage(process.pid, shared.folder) };
      for (const one of [...all.flatMap((cluster) => cluster.sample(seconds)), generator]) {
        samples.push(one);
        options.onSample?.(one);
      }
    };
    const [idle] = await clock.run(
      Promise.all(all.map((cluster) => findIdleWork(cluster, clock, options.periods))),
      clock.every(SAMPLE_MS / 1000, sample),
      ...all.map((cluster) => clock.every(SAMPLE_MS / 1000, () => cluster.readRingChanges())),
      ...all.map((cluster) => clock.every(options.restartSeconds, () => cluster.restartNext())),
    );
    await Promise.all(all.map((cluster) => cluster.drain()));
    clusters = await Promise.all(all.map((cluster, n) => resultsOf(cluster, idle[n]!)));
  };
  await run([]);
  return { samples, clusters };
}

async function findIdleWork(cluster: LoadedDeployment, clock: Clock, periods: number): Promise<string[]> {
  const idle: string[] = [];
  let before = (await cluster.results()).done;
  for (let period = 1; period <= periods; period++) {
    await clock.reach((clock.duration * period) / periods);
    const { done } = await cluster.results();
    for (const [kind, count] of Object.entries(done))
      if (count === (before[kind] ?? 0)) idle.push(`${kind}: no progress in period ${period} of ${periods}`);
    before = done;
  }
  return idle;
}

async function resultsOf(cluster: LoadedDeployment, idle: readonly string[]): Promise<ClusterResults> {
  const { restarts, ringLog, deployment } = cluster;
  await cluster.readRingChanges();
  const results = await cluster.results();
  const violations = [...results.violations, ...idle, ...ringLog.gaps];
  return { ...results, violations, host: deployment.host, restarts, ringChanges: ringLog.changes };
}
