import { value, type Database, type Logger, type Timer, type Timers } from '@coterie/contract';
import type { Owners } from '../owners/owners.js';
import type { ClusterState } from './cluster-state.js';
import { RETIRED, type Inventory } from './inventory.js';
import type { Participation, Problem } from './participation.js';
import { absentEngines, readinessOf, type Readiness } from './readiness.js';
import type { RunningEngine } from './running-engine.js';

const NO = value.string('no');
const MAX_TEXT_CHARS = 4000;
/** How often a node checks whether data without an engine is still in its folder. */
const FOLDER_INTERVAL_MS = 2000;
/** An engine refuses requests once a new ring has waited this long for a disk that it needs. */
const LAG_MS = 5000;

/** Calls `act` when a client sets `key` to anything but "no", and resets the key (force_gather_notify_fn in main.c). */
export function onDemand(database: Database, key: string, act: () => void): void {
  database.set(key, NO);
  database.track(key, false, ({ value: set }) => {
    if (set?.value === NO.value) return;
    database.set(key, NO);
    act();
  });
}

/** Publishes whether replicated state is ready (`runtime.state.*`), and receives the operator's request to force it. */
export class StateKeys {
  /** The engines that this node should run, and has no instance of. */
  absent: readonly Readiness[] = [];
  /** Called once, when the ring and all engines are ready, whatever owners say. */
  firstReady: (() => void) | undefined;
  private problems = new Map<string, string>();
  private readonly folderTimer: Timer;
  private readonly forced = new Set<() => void>();
  private discards = 0;

  constructor(
    private readonly database: Database,
    private readonly state: ClusterState,
    private readonly inventory: Inventory,
    timers: Timers,
    private readonly log: Logger,
    private readonly owners: Owners,
  ) {
    this.folderTimer = timers.timer(() => this.start());
  }

  watch(engines: readonly RunningEngine[]): void {
    this.inventory.engines = engines;
    this.database.onChange([RETIRED], () => this.findAbsent());
    this.owners.readinessChanged = () => this.update();
    this.state.onSet(() => this.update());
    onDemand(this.database, 'runtime.force_state', () => {
      for (const listener of [...this.forced]) listener();
    });
    this.update();
  }

  start(): void {
    if (this.inventory.findOrphans()) this.folderTimer.start(FOLDER_INTERVAL_MS);
    this.findAbsent();
  }

  stop(): void {
    this.folderTimer.stop();
  }

  findAbsent(): void {
    const known = [
      ...this.absent.flatMap(({ name, waiting }) => (waiting ? name : [])),
      ...this.inventory.banned.keys(),
    ];
    this.absent = absentEngines(this.inventory);
    for (const { name, waiting } of this.absent)
      if (waiting && !known.includes(name)) this.log.error(waiting, { code: 'COTERIE_E_ENGINE_MISSING' });
    this.update();
  }

  /** Publishes the problem that an engine's port has found, or clears it if that is undefined. */
  report({ problems }: Participation, port: object, problem: Problem | undefined): void {
    const before = problems.get(port);
    if (before?.text === problem?.text && before?.serves === problem?.serves) return;
    if (problem === undefined) problems.delete(port);
    else problems.set(port, problem);
    this.update();
  }

  /** Returns the function that removes the listener. */
  onForce(listener: () => void): () => void {
    this.forced.add(listener);
    return () => this.forced.delete(listener);
  }

  discarded(engine: string, why: string): void {
    // The number makes each event a change of the key.
    this.show('runtime.state.discarded', `${++this.discards}: ${engine}: ${why}`);
  }

  /** A node with a hung disk stays ready, but a rollout must not count on it. */
  showLag(commitAge: number): void {
    this.show('runtime.state.lagging', commitAge < LAG_MS ? '' : 'yes');
  }

  update(): void {
    const { database, state } = this;
    const { engines } = this.inventory;
    const all = [...engines.map(readinessOf), ...this.absent];
    const ofRing = whyRingNotReady(state);
    const waits = (of: readonly Readiness[]): string[] =>
      ofRing === undefined ? of.flatMap(({ waiting }) => waiting ?? []) : [ofRing];
    const reasons = waits(all);
    if (reasons.length === 0 && state.isWithheld)
      reasons.push('the ring waits for the lease of an absent node to end');
    if (reasons.length === 0) {
      this.firstReady?.();
      this.firstReady = undefined;
    }
    reasons.push(...this.owners.unready);
    const blocked = ofRing === undefined ? engines.filter(waitsForOperator) : [];
    const effects = blocked.map(
      ({ identity, participation }) =>
        `${identity.name} ${participation.verdict!.force ?? 'gives up the writes that only absent nodes had'}`,
    );
    this.showProblems(all);
    this.show('runtime.state.code', blocked[0]?.participation.verdict!.code ?? '');
    this.show('runtime.state.force', effects.join('\n'));
    const others = [...waits(all.filter(({ waitsForProblem }) => !waitsForProblem)), ...this.owners.unready];
    this.show('runtime.state.other_waits', this.problems.size > 0 ? others.join('; ') : '');
    this.show('runtime.state.waiting', reasons.join('; '));
    database.set('runtime.state.ready', value.u8(Number(reasons.length === 0)));
    for (const { identity, participation } of engines)
      this.show(`runtime.services.${identity.name}.voters`, participation.verdict?.voters.join(' ') ?? '');
  }

  private show(key: string, text: string): void {
    if (text === '') this.database.delete(key);
    else this.database.set(key, value.string(text.replaceAll('\0', ' ').slice(0, MAX_TEXT_CHARS)));
  }

  private showProblems(all: readonly Readiness[]): void {
    const before = this.problems;
    this.problems = new Map();
    for (const { name, problems } of all)
      for (const { kind, text, serves } of problems) {
        this.problems.set(`runtime.state.serves.${name}.${kind}`, serves ? 'yes' : 'no');
        this.problems.set(`runtime.state.problem.${name}.${kind}`, text);
      }
    for (const key of [...before.keys(), ...this.problems.keys()])
      this.show(key, this.problems.get(key) ?? '');
  }
}

function whyRingNotReady({ synchronising, open, foundQuorate }: ClusterState): string | undefined {
  if (synchronising || !open) return 'the members are synchronising';
  return foundQuorate ? undefined : 'this part of the cluster has no quorum';
}

function waitsForOperator({ participation }: RunningEngine): boolean {
  const { verdict, suspended, excluded, custodian } = participation;
  return verdict?.code !== undefined && suspended === excluded && custodian?.dormant !== true;
}
