import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { killSilently, now, until } from '../index.js';
import { Containers } from './containers.js';
import { MemberProject } from './member-program.js';
import { LEDGER, WritingReplica, writingProgram, type Features } from './writing-replica.js';

export const ORDERS = ['stop first', 'start first', 'blue-green'] as const;

/** How a platform replaces the replicas of a program that uses `discover`. */
export interface Deploy {
  readonly order: (typeof ORDERS)[number];
  readonly signal: 'SIGTERM' | 'SIGKILL';
  /**
   * The replicas that the name lists. `ready`: all if none is ready, as on ECS. `alive`: those that have passed a
   * liveness probe, as on Swarm; there the deploy does not wait for readiness either.
   */
  readonly lists: 'all' | 'ready' | 'alive';
  /** The name shows each change so much later, except at the first start. */
  readonly dnsDelayMs: number;
  readonly interfaces: 1 | 2;
  /** The number of replicas, which all vote. Default 3. */
  readonly size?: number;
  /** What the new replicas do besides writing. */
  readonly features?: Features;
  /** The built checkout that the old replicas run. */
  readonly from?: string;
  /**
   * An earlier attempt has started new replicas. `aborted`: all got SIGTERM, and SIGKILL after 10 s. `killed`: the only
   * one has died with its machine. `cut off`: it returns when the deploy has begun.
   */
  readonly attempt?: 'aborted' | 'killed' | 'cut off';
}

export interface DeployOutcome {
  /** Acknowledged writes that a new replica lacks. */
  readonly lost: readonly string[];
  readonly lostQuorum: boolean;
  /** For each lock that has passed from a running replica to another one: the time from its loss to the grant. */
  readonly lockGapsMs: readonly number[];
  /** The longest time from a signal to the end of its process. */
  readonly longestStopMs: number;
  /** The longest time without an acknowledged write: on any replica, the same from the first signal on, and on one replica. */
  readonly pauseMs: Readonly<Record<'cluster' | 'sinceSignal' | 'replica', number>>;
  readonly logs: string;
}

const NAME = 'shop.test';
const PROBE_INTERVAL_MS = 5000;
const DNS_INTERVAL_MS = 50;
const PATIENCE_MS = 90_000;
/** Docker's time from SIGTERM to SIGKILL. */
const GRACE_MS = 10_000;

/** Starts replicas in network namespaces, and replaces all of them while they write. @param settings those of `join` */
export async function runDeploy(deploy: Deploy, settings: object): Promise<DeployOutcome> {
  const { size = 3, interfaces } = deploy;
  const site = await Containers.create((deploy.attempt ? 3 : 2) * size, interfaces);
  const oldApp = new MemberProject(deploy.from);
  try {
    using platform = new Platform(site, oldApp, { ...deploy, size }, settings);
    return await platform.run();
  } finally {
    await oldApp.remove();
    await site.remove();
  }
}

class Platform implements Disposable {
  private readonly replicas: WritingReplica[] = [];
  /** The lists that the name has yet to show. */
  private readonly lists: { readonly at: number; readonly hosts: readonly number[] }[] = [];
  private readonly dns = setInterval(() => this.publish(), DNS_INTERVAL_MS);
  private began = Infinity;
  private firstSignal = Infinity;
  private longestStopMs = 0;

  constructor(
    private readonly site: Containers,
    private readonly oldApp: MemberProject,
    private readonly deploy: Deploy & { readonly size: number },
    private readonly settings: object,
  ) {
    for (const { folder } of [site.app, oldApp]) writeFileSync(join(folder, 'ledger.mjs'), LEDGER);
  }

  async run(): Promise<DeployOutcome> {
    const { order, size } = this.deploy;
    const hosts = Array.from({ length: size }, (_, i) => i + 1);
    const old = await this.start(hosts);
    await this.settled();
    this.began = now();
    let cutOff = await this.attempt(hosts.map((host) => host + 2 * size));
    for (const batch of order === 'blue-green' ? [old] : old.map((replica) => [replica])) {
      if (order === 'stop first') await this.stop(batch);
      await this.start(batch.map(({ host }) => host + size));
      if (this.deploy.features !== undefined) await this.used();
      if (cutOff !== undefined) await this.readmit(cutOff);
      cutOff = undefined;
      if (order !== 'stop first') await this.stop(batch);
      // A successor that replaces a killed voter is ready as a spare, seconds before it has the vote.
      if (this.deploy.signal === 'SIGKILL') await this.settled();
    }
    await this.settled();
    return this.outcome();
  }

  [Symbol.dispose](): void {
    clearInterval(this.dns);
  }

  private get running(): WritingReplica[] {
    return this.replicas.filter(({ signalledAt }) => signalledAt === Infinity);
  }

  private get logs(): string {
    return this.replicas.map(({ host, log }) => `--- host ${host}\n${log}`).join('');
  }

  /** Waits until the new replicas are healthy. */
  private async start(hosts: readonly number[]): Promise<WritingReplica[]> {
    const options = { discover: { name: NAME, size: this.deploy.size }, settings: this.settings };
    const starting = hosts.map(async (host) => {
      const name = `shop-x${host}q`;
      const isOld = host <= this.deploy.size;
      const code = writingProgram(name, options, isOld ? {} : this.deploy.features);
      return new WritingReplica(
        host,
        name,
        await this.site.start(host, name, code, isOld ? this.oldApp : undefined),
      );
    });
    const started = await Promise.all(starting);
    this.replicas.push(...started);
    await this.until(() => started.every((replica) => this.isHealthy(replica)), 'healthy replicas');
    return started;
  }

  private async stop(replicas: readonly WritingReplica[]): Promise<void> {
    const signalled = now();
    this.firstSignal = Math.min(this.firstSignal, signalled);
    for (const replica of replicas) {
      replica.signalledAt = signalled;
      replica.program.child.kill(this.deploy.signal);
    }
    await this.until(() => replicas.every(({ program }) => program.end !== undefined), 'their end');
    this.longestStopMs = Math.max(this.longestStopMs, now() - signalled);
  }

  /** Plays the earlier attempt, whose new engine may lose its writes. Returns its replica if that still runs. */
  private async attempt(hosts: readonly number[]): Promise<WritingReplica | undefined> {
    const { attempt } = this.deploy;
    if (attempt === undefined) return undefined;
    const replicas = await this.start(attempt === 'aborted' ? hosts : hosts.slice(-1));
    await this.used();
    for (const replica of replicas) replica.signalledAt = now();
    if (attempt === 'cut off') {
      const others = this.running.flatMap(({ host }) => [host, host + this.deploy.size]);
      for (const other of others) await this.site.hosts.cut(replicas[0]!.host, other);
      return replicas[0];
    }
    const running = (): WritingReplica[] => replicas.filter(({ program }) => program.end === undefined);
    if (attempt === 'aborted') {
      for (const { program } of replicas) program.child.kill('SIGTERM');
      const deadline = now() + GRACE_MS;
      await this.until(() => running().length === 0 || now() > deadline, 'the grace period');
    }
    for (const { program } of running()) killSilently(program.child.pid!);
    return undefined;
  }

  /** Lets a replica return, waits until it writes, and kills it. */
  private async readmit(replica: WritingReplica): Promise<void> {
    await this.site.hosts.heal();
    const since = now();
    await this.until(() => replica.writes.filter(({ at }) => at > since).length > 2, 'the return');
    replica.program.child.kill('SIGKILL');
  }

  /** Waits until all replicas have written for a while. By then they hold their locks, and have asked for the others. */
  private async used(): Promise<void> {
    const since = now() + 1000;
    await this.until(() => this.running.every(({ writes }) => (writes.at(-1)?.at ?? 0) > since), 'writes');
  }

  /** Waits until all replicas vote, and then until each has written. */
  private async settled(): Promise<void> {
    const { running, deploy } = this;
    await this.until(
      () => running.every(({ ready, nodeId }) => ready && nodeId <= deploy.size),
      'the voters',
    );
    const since = now();
    await this.until(() => running.every(({ writes }) => (writes.at(-1)?.at ?? 0) > since), 'writes');
  }

  private async outcome(): Promise<DeployOutcome> {
    const { replicas, running, began, longestStopMs } = this;
    const writes = replicas.flatMap(({ host, writes }) =>
      writes.filter(({ key }) => host <= 2 * this.deploy.size || key.startsWith('ledger/')),
    );
    const pauseMs = {
      cluster: longestPause(writes, began),
      sinceSignal: longestPause(writes, this.firstSignal),
      replica: Math.max(...replicas.map((replica) => longestPause(replica.writes, began))),
    };
    for (const { program } of running) program.child.stdin!.write('\n');
    await this.until(() => running.every(({ rows }) => rows !== undefined), 'their tables');
    const lost = writes.map(({ key }) => key).filter((key) => running.some(({ rows }) => !rows!.has(key)));
    const lostQuorum = replicas.some((replica) => replica.lostQuorum);
    return { lost, lostQuorum, lockGapsMs: lockGaps(replicas), longestStopMs, pauseMs, logs: this.logs };
  }

  private isHealthy({ ready, listensSince }: WritingReplica): boolean {
    return this.deploy.lists === 'alive' ? now() - listensSince > PROBE_INTERVAL_MS : ready;
  }

  private publish(): void {
    const { running, lists, deploy } = this;
    const healthy = running.filter((replica) => this.isHealthy(replica));
    const listsAll = deploy.lists === 'all' || (deploy.lists === 'ready' && healthy.length === 0);
    const delay = now() > this.began ? deploy.dnsDelayMs : 0;
    lists.push({ at: now() + delay, hosts: (listsAll ? running : healthy).map(({ host }) => host) });
    const due = lists.splice(0, lists.findLastIndex(({ at }) => at <= now()) + 1).at(-1);
    if (due !== undefined) this.site.publish({ [NAME]: due.hosts });
  }

  private until(condition: () => boolean, what: string): Promise<void> {
    return until(condition, () => `${what}\n${this.logs}`, PATIENCE_MS, 20);
  }
}

/** The longest time between two of these writes, of those that end after `since`. */
function longestPause(writes: WritingReplica['writes'], since: number): number {
  const times = writes.map(({ at }) => at).sort((a, b) => a - b);
  return times.reduce((longest, at, i) => Math.max(longest, at > since ? at - (times[i - 1] ?? at) : 0), 0);
}

function lockGaps(replicas: readonly WritingReplica[]): number[] {
  const grants = replicas.flatMap((replica) => replica.grants);
  return replicas.flatMap(({ name, terms, signalledAt }) =>
    terms.flatMap(({ from, to }) => {
      const next = Math.min(
        ...grants.filter(({ lock, at }) => lock === name && at > from).map(({ at }) => at),
      );
      return next < signalledAt ? next - to : [];
    }),
  );
}
