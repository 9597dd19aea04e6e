import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { until } from '@coterie/test-support';
import { Deployment, type Host, NODES, type StartOptions } from '@coterie/test-support/members/deployment';
import { BACKGROUND } from './engine.js';
import { Load } from './load.js';
import type { Sample } from './measures.js';
import { descendantsOf, diskUsage, largestUsage, processUsage, shmUsage } from './resources.js';
import { readRecords, RingLog } from './ring-log.js';
import { merge, Tally, type Counts, type Results } from './tally.js';
import type { Client } from './work.js';

export interface ClusterOptions {
  /** For the reports of the heap probes and of the members' programs. */
  readonly folder: string;
  readonly rate: number;
  readonly sampleMs: number;
}

/** This node is never restarted, because only an old process shows a leak. */
const OLD_NODE = 1;
/** A younger process has not started all its threads and children yet. */
const WARM_MS = 20_000;
/** On a saturated machine, a node has taken over a minute to start. */
const PATIENCE_MS = 300_000;

const urlOf = (module: string): string => JSON.stringify(new URL(module, import.meta.url).href);

/** Three daemons or members under load. */
export class LoadedDeployment {
  restarts = 0;
  readonly ringLog = new RingLog(OLD_NODE);
  private readonly tally = new Tally();
  private readonly load: Load;
  private readonly observers: readonly Client[];
  private readonly readySince = new Map(NODES.map((node) => [node, performance.now()]));
  private readonly shmFiles = new Map(NODES.map((node) => [node, new Set<string>()]));
  private reading = Promise.resolve();

  private constructor(
    readonly deployment: Deployment,
    private readonly options: ClusterOptions,
    private readonly startOptions: StartOptions,
    private readonly reports: string,
  ) {
    this.load = new Load(deployment, this.tally, options.rate);
    this.observers = NODES.map(
      (node) => deployment.client(node, PATIENCE_MS).withOptions({ linearizable: true }) as Client,
    );
  }

  static async of(
    host: Host,
    options: ClusterOptions,
    run: (cluster: LoadedDeployment) => Promise<void>,
  ): Promise<void> {
    const { folder, rate, sampleMs } = options;
    const reports = join(folder, host);
    mkdirSync(reports);
    const source = `${readFileSync(new URL('engine.js', import.meta.url), 'utf8')}
      import { startHeapProbe } from ${urlOf('heap-probe.js')};
      startHeapProbe(${JSON.stringify(folder)}, ${sampleMs});`;
    const program = `import { loadMember } from ${urlOf('member-load.js')};
      loadMember(member.use(plugin), ${JSON.stringify(reports)}, ${rate});`;
    const test = async (deployment: Deployment): Promise<void> => {
      const cluster = new LoadedDeployment(deployment, options, { program }, reports);
      await cluster
        .readRingChanges()
        .then(() => run(cluster))
        .finally(() => cluster.load.stop());
    };
    await Deployment.of(host, source, { program, patience: PATIENCE_MS }, test);
  }

  /** Takes the other two nodes in turn. Each is stopped and killed alternately. */
  async restartNext(): Promise<void> {
    const node = NODES.filter((id) => id !== OLD_NODE)[this.restarts % 2]!;
    const graceful = [0, 3].includes(this.restarts % 4);
    // A node forgets its ring changes when it ends.
    await this.readRingChanges();
    this.readySince.delete(node);
    // A read that has begun meanwhile may still use the node.
    await this.reading;
    this.ringLog.restart = { node, signal: graceful ? 'SIGTERM' : 'SIGKILL' };
    await (graceful ? this.deployment.stop(node) : this.deployment.kill(node));
    this.deployment.start(node, this.startOptions);
    await this.deployment.ready(node);
    this.readySince.set(node, performance.now());
    await this.readRingChanges();
    this.ringLog.restart = undefined;
    this.restarts++;
  }

  /** Collects the records of all nodes that are ready. The calls take turns, so that the records arrive in order. */
  readRingChanges(): Promise<void> {
    return (this.reading = this.reading.then(async () => {
      this.assertRunning();
      for (const node of NODES)
        if (this.readySince.has(node))
          this.ringLog.add(node, await readRecords(this.deployment.runDir(node), PATIENCE_MS));
    }));
  }

  sample(seconds: number): Sample[] {
    const { deployment } = this;
    this.assertRunning();
    return NODES.flatMap((node) => {
      const subject = `${deployment.host} ${node}`;
      const disk = { subject, seconds, ...diskUsage(deployment.stateDir(node), deployment.runDir(node)) };
      if (performance.now() - (this.readySince.get(node) ?? Infinity) < WARM_MS) return [disk];
      const pid = deployment.process(node).pid!;
      const children = descendantsOf(pid);
      const shm = shmUsage([pid, ...children], this.shmFiles.get(node)!);
      return [
        { ...disk, ...processUsage(pid, this.options.folder), children: children.length, ...shm },
        { subject: `${subject} child`, seconds, ...largestUsage(children, this.options.folder) },
      ];
    });
  }

  /** The outcomes so far: of the load, of the members' programs, and of the engine's background work. */
  async results(): Promise<Results> {
    const programs = readdirSync(this.reports)
      .filter((name) => name.endsWith('.json'))
      .map((name) => JSON.parse(readFileSync(join(this.reports, name), 'utf8')) as Results);
    const counted = new Map(await this.observers[OLD_NODE - 1]!.background());
    const done: Counts = Object.fromEntries(BACKGROUND.map((work) => [work, counted.get(work) ?? 0]));
    // Without this entry, programs that never report would not count as idle.
    if (this.deployment.host === 'member') done['own transfer'] = 0;
    return merge([this.tally, ...programs, { done, tolerated: {}, violations: [] }]);
  }

  /** Ends the load. Every node must then have all acknowledged writes, and finish all that is pending. */
  async drain(): Promise<void> {
    await this.load.stop();
    for (const observer of this.observers) {
      for (const writer of this.load.writers) await writer.verify(observer);
      assert.equal(await observer.balance(), 0, 'the accounts do not add up');
      let pending = {};
      const drained = async (): Promise<boolean> =>
        isDeepStrictEqual((pending = await observer.pending()), {
          notes: 0,
          indexEntries: 0,
          jobs: 0,
          visitors: 0,
        });
      await until(drained, () => `the end of the pending work: ${JSON.stringify(pending)}`, PATIENCE_MS);
    }
  }

  private assertRunning(): void {
    for (const node of this.readySince.keys())
      assert.ok(
        this.deployment.running.includes(node),
        `${this.deployment.host} ${node} has ended by itself`,
      );
  }
}
