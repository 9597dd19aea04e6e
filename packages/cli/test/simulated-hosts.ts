/* Machines in memory and in virtual time, behind the real walk, sessions and steps of "coterie rollout". */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Change, Look, Survey, View } from '../dist/rollout/protocol.js';
import { serve } from '../dist/rollout/serve.js';
import { Session, type Connection } from '../dist/rollout/session.js';
import { Step, type Machine, type Trial } from '../dist/rollout/step.js';
import { Walk, type Report } from '../dist/rollout/walk.js';

export interface Rules {
  /** Of each node. */
  readonly votes?: readonly number[];
  readonly twoNode?: boolean;
  /** The votes of a quorum device. */
  readonly device?: number;
  readonly provider?: 'all' | 'unknown';
}

/** A version is a text. One that contains `+` brings the engine `tally` besides `stock`. */
export class Host implements Machine {
  readonly conf = '/etc/coterie/corosync.conf';
  installed = 'old';
  kept: string | undefined;
  marked: Trial | undefined;
  running = 'old';
  pid: number | undefined = 1;
  startedAt = -Infinity;
  files = ['ringid_1', 'stock_1.store'];
  aside: readonly string[] = [];
  hasDevice = true;
  hasPacemaker = false;
  isReachable = true;
  lock = 'same';
  surveyed: Partial<Survey> = {};
  /** What the daemon shows, by its version and its age in milliseconds. */
  shows: (version: string, age: number) => Partial<View> = () => ({});
  /** Each may throw. */
  onInstall: () => void = () => {};
  onStart: (version: string) => void = () => {};
  /** Ends the present session, as a killed ssh does. */
  disconnect: () => void = () => {};
  private wanted: string | undefined;
  private starts = 1;

  constructor(
    private readonly cluster: SimulatedHosts,
    readonly id: number,
  ) {}

  now = (): number => this.cluster.time;
  sleep = (milliseconds: number): Promise<void> => this.cluster.sleep(milliseconds);
  engines = async (): Promise<string[]> => (this.installed.includes('+') ? ['stock', 'tally'] : ['stock']);
  stateFiles = (): string[] => this.files;
  lockDigest = (): string => this.lock;
  trial = (): Trial | undefined => this.marked;
  mark = (trial: Trial | undefined): void => void (this.marked = trial);
  keep = (): void => void (this.kept = this.installed);
  restore = (): void => void (this.installed = this.kept!);
  lastError = async (): Promise<undefined> => undefined;

  async survey({ tarballs, remove }: Change): Promise<Survey> {
    this.wanted = tarballs[0]?.data ?? (remove.length > 0 ? 'none' : undefined);
    return {
      ...{ cluster: 'shop', nodelist: ['1 a', '2 b'], release: '1.0.0', engines: await this.engines() },
      isCurrent: this.pid !== undefined && this.running === this.wanted,
      removable: remove.filter((name) => name === 'stock' && this.installed !== 'none'),
      ...this.surveyed,
    };
  }

  async look(): Promise<Look> {
    return {
      pid: this.pid,
      view: this.pid === undefined ? undefined : this.view(),
      isOnTrial: !!this.marked,
    };
  }

  async install(): Promise<void> {
    assert.ok(this.marked, 'an installation without a mark');
    this.onInstall();
    this.installed = this.wanted ?? this.installed;
  }

  setAside(files: readonly string[]): void {
    assert.equal(this.pid, undefined);
    this.aside = [...this.aside, ...files];
    this.files = this.files.filter((file) => !files.includes(file));
  }

  checkSupervision(): void {
    if (this.hasPacemaker) throw new Error('Pacemaker runs');
  }

  async cycle(change: () => void): Promise<void> {
    this.pid = undefined;
    change();
    this.cluster.starts.push(`${this.id} ${this.installed}`);
    this.onStart(this.installed);
    this.start();
  }

  start(): void {
    [this.pid, this.running, this.startedAt] = [++this.starts, this.installed, this.cluster.time];
    if (this.running.includes('+')) this.files = [...new Set([...this.files, `tally_${this.id}.store`])];
  }

  private view(): View {
    const { hosts, rules, time } = this.cluster;
    const { votes = hosts.map(() => 1), device = 0, twoNode, provider } = rules;
    const up = hosts.filter(({ pid }) => pid !== undefined).map(({ id }) => id);
    const cast = this.hasDevice ? device : 0;
    const total = up.reduce((sum, id) => sum + votes[id - 1]!, cast);
    const needed = twoNode ? 1 : Math.floor(votes.reduce((a, b) => a + b, device) / 2) + 1;
    const age = time - this.startedAt;
    const isQuorate = provider !== undefined || total >= needed;
    return {
      ...{ node: this.id, release: '1.0.0', ring: '1.1', members: up, blocked: undefined, bugs: [] },
      ...{ problems: {}, voters: {}, hasBadDisk: false },
      absent: hosts.map(({ id }) => id).filter((id) => !up.includes(id)),
      votes: provider ?? { own: votes[this.id - 1]!, device: cast, total, needed, isLenient: false },
      waiting: !isQuorate ? 'no quorum' : age < 2000 ? 'it is starting' : undefined,
      plugins: { stock: this.running },
      ...this.shows(this.running, age),
    };
  }
}

export class SimulatedHosts {
  readonly hosts: readonly Host[];
  /** Each start of a daemon, as its node and its version. */
  readonly starts: string[] = [];
  readonly lines: string[] = [];
  time = 0;
  onTick: () => void = () => {};
  private readonly served: Promise<void>[] = [];

  constructor(readonly rules: Rules = {}) {
    this.hosts = (rules.votes ?? [1, 1, 1]).map((_, index) => new Host(this, index + 1));
  }

  host(id: number): Host {
    return this.hosts[id - 1]!;
  }

  async sleep(milliseconds: number): Promise<void> {
    this.time += milliseconds;
    assert.ok(this.time < 3_600_000, 'the rollout does not end');
    this.onTick();
    await setImmediate();
  }

  /** Returns when the nodes have finished too. The text of the report has all its problems. */
  async rollout(
    version: string | undefined,
    options: Partial<Change> = {},
    ids: readonly number[] = this.hosts.map(({ id }) => id),
  ): Promise<Report & { text: string }> {
    const tarballs = version === undefined ? [] : [{ file: 'stock.tgz', data: version }];
    const change = { tarballs, remove: [], ignoreScripts: false, force: false, timeout: 600_000, ...options };
    const walk = new Walk(change, {
      connect: (name) => new Session(name, this.connect(this.host(Number(name.slice(1))))),
      say: (line) => void this.lines.push(line),
      sleep: (milliseconds) => this.sleep(milliseconds),
    });
    const report = await walk.run(ids.map((id) => `n${id}`)).finally(() => Promise.all(this.served));
    return { ...report, text: report.problems.join('\n') };
  }

  private connect(host: Host): Connection {
    const [input, output] = [new PassThrough(), new PassThrough()];
    host.disconnect = () => [input, output].forEach((stream) => stream.end());
    if (host.isReachable)
      this.served.push(serve(output, input, async (operator) => new Step(host, operator)));
    else input.end();
    return { input, output, close: async () => (host.disconnect(), { code: 255, errors: 'no route' }) };
  }
}
