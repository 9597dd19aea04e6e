import type { NodeId } from '@coterie/sdk';
import { cluster, type SimulatedDisk } from '@coterie/testkit';
import { VirtualTime } from '../virtual-time.js';
import { Oracle, type Rule } from './oracle.js';
import type { Ending, Fault, Plan } from './plan.js';
import { runProgram } from './program.js';
import type { Release } from './release.js';
import { Replica, type Site, type Version } from './replica.js';

/** The time in which replicas have to get ready. It has room for a partition, and for each timeout of a member. */
const READY_MS = 60_000;
/** Docker's time from SIGTERM to SIGKILL. */
const GRACE_MS = 10_000;
const RESTART_MS = 1000;
/** Discovery gives a replica up after 5 s of silence, which may begin one report before the partition. */
const GIVEN_UP_MS = 4500;
const POLL_MS = 100;

export interface Releases {
  readonly current: Release;
  readonly earlier: Release;
}

export interface Outcome {
  readonly violations: ReadonlyMap<Rule, string>;
  readonly counts: Oracle['counts'];
  readonly story: readonly string[];
}

/** A place for one replica. The platform restarts a replica that a fault has ended. */
interface Slot {
  replica: Replica;
  isWanted: boolean;
}

export async function simulateDeploy(plan: Plan, releases: Releases): Promise<Outcome> {
  const platform = new Platform(plan, releases);
  await platform.time.run(platform.deploy());
  platform.oracle.finish();
  const { violations, counts } = platform.oracle;
  return { violations, counts, story: platform.story };
}

/** Runs replicas and replaces them, as Kubernetes or ECS does. */
export class Platform implements Site {
  readonly world;
  readonly time: VirtualTime;
  readonly size: number;
  readonly durable: boolean;
  readonly replicas: Replica[] = [];
  readonly story: string[] = [];
  readonly oracle = new Oracle(this);
  readonly old: Version;
  readonly next: Version;
  private readonly slots: Slot[] = [];
  private readonly folders = new Map<NodeId, SimulatedDisk>();
  private step = 0;
  private faultsEnd = 0;

  constructor(
    private readonly plan: Plan,
    { current, earlier }: Releases,
  ) {
    this.world = cluster({ nodes: 0, seed: plan.seed });
    this.time = new VirtualTime(this.world);
    this.size = plan.size;
    this.durable = plan.setup === 'durable';
    const { fromEarlierRelease, addsEngine } = plan;
    this.old = { release: fromEarlierRelease ? earlier : current, engines: ['ledger'] };
    this.next = {
      release: current,
      engines: addsEngine ? ['ledger', 'added'] : ['ledger'],
    };
  }

  lookUp(): readonly string[] {
    return this.replicas.filter(({ state }) => state !== 'ended').map(({ address }) => address);
  }

  log(line: string): void {
    this.story.push(`${this.world.now.toFixed(1)} ${line}`);
    this.oracle.logged(line);
    if (line.includes('COTERIE_E_STATE_INVARIANT') && !line.startsWith('VIOLATION'))
      this.oracle.violate('invariant', line);
  }

  async deploy(): Promise<void> {
    const { size, spares, order, ending, abort } = this.plan;
    const ids = Array.from({ length: size + spares }, (_, i) => i + 1);
    const old = ids.map((id) => this.start(this.old, id));
    if (!(await this.ready(old))) return;
    if (abort !== undefined) {
      const more = Array.from({ length: abort.canaries }, (_, i) => ids.length + 1 + i);
      const canaries = this.takeStep(() => more.map((id) => this.start(this.next, id)));
      if (!(await this.ready(canaries))) return;
      if (abort.outlastsFaults) await this.outlastFaults();
      await this.takeStep(() => this.end(canaries, abort.ending));
      // Voters in `members` wait for a non-voter whose end they have not seen: the manual says to stop it first.
      if (this.plan.setup !== 'discover') await this.time.wait(GRACE_MS);
    }
    const together = order === 'blue-green' || order === 'recreate';
    const stopsFirst = order === 'stop first' || order === 'recreate';
    const lastStep = this.step + (this.plan.rollBackAfter ?? Infinity);
    const rollsBack = (): boolean => this.step === lastStep && this.hasOldVoter();
    for (const batch of together ? [old] : old.toReversed().map((slot) => [slot])) {
      if (stopsFirst) await this.takeStep(() => this.end(batch, ending));
      if (rollsBack()) break;
      const next = this.takeStep(() => batch.map(({ replica }) => this.start(this.next, replica.seat?.id)));
      if (!(await this.ready(next))) return;
      if (rollsBack()) break;
      if (!stopsFirst) await this.takeStep(() => this.end(batch, ending));
      if (rollsBack()) break;
    }
    if (rollsBack() && !(await this.rollBack(stopsFirst))) return;
    await this.outlastFaults();
    await this.ready(this.slots);
  }

  /** @param id that of a replica in `members` */
  start(version: Version, id?: NodeId): Slot {
    const slot = { replica: this.launch(version, id), isWanted: true };
    this.slots.push(slot);
    return slot;
  }

  async end(slots: readonly Slot[], ending: Ending): Promise<void> {
    const replicas = slots.map(({ replica }) => replica);
    this.log(`the platform ends ${replicas.map(({ name }) => name).join(' ')}: ${ending}`);
    for (const slot of slots) slot.isWanted = false;
    if (ending === 'SIGTERM') {
      for (const replica of replicas) replica.stop();
      await this.poll(() => replicas.every(({ state }) => state === 'ended'), GRACE_MS);
    }
    for (const replica of replicas) replica.kill(ending === 'SIGKILL');
  }

  /** Waits until these replicas are ready, and lets their programs write. Returns false if they do not get ready. */
  async ready(slots: readonly Slot[]): Promise<boolean> {
    const unready = (): Replica[] =>
      slots.filter(({ isWanted, replica }) => isWanted && !replica.isReady).map(({ replica }) => replica);
    const becomeReady = (): Promise<boolean> => this.poll(() => unready().length === 0, READY_MS);
    if ((await becomeReady()) || ((await this.replaceOutdated()) && (await becomeReady()))) {
      await this.time.wait(this.world.random.pick([600, 1200]));
      return true;
    }
    const reasons = unready().map(
      ({ name, node }) => `${name} as ${node?.id}: ${String(node?.key('waiting'))}`,
    );
    this.oracle.violate('ready', reasons.join('; '));
    return false;
  }

  cutOff(replica: Replica, milliseconds: number): void {
    replica.log(`is cut off for ${milliseconds} ms`);
    replica.isCutOff = true;
    replica.after(milliseconds, () => (replica.isCutOff = false));
    if (replica.seat === undefined && milliseconds > GIVEN_UP_MS)
      replica.after(GIVEN_UP_MS, () => this.oracle.givenUp(replica));
  }

  /**
   * Replaces the replicas that wait for one with later writes, as their status advises. Returns false if there are none,
   * or if no fault can explain their wait.
   */
  private async replaceOutdated(): Promise<boolean> {
    const outdated = this.slots.filter(({ isWanted, replica: { node } }) => {
      const ids = /If they are gone, replace nodes? ([\d ]+)/.exec(String(node?.key('waiting')))?.[1];
      return isWanted && ids?.split(' ').includes(`${node?.id}`);
    });
    if (outdated.length === 0 || this.plan.faults.length === 0) return false;
    for (const slot of outdated) {
      await this.end([slot], 'SIGTERM');
      slot.isWanted = true;
      slot.replica = this.launch(slot.replica.version, undefined);
      await this.time.wait(GRACE_MS);
    }
    return true;
  }

  private outlastFaults(): Promise<void> {
    return this.time.wait(Math.max(0, this.faultsEnd - this.world.now) + GRACE_MS);
  }

  private running(version: Version): Slot[] {
    return this.slots.filter(({ isWanted, replica }) => isWanted && replica.version === version);
  }

  private hasOldVoter(): boolean {
    return this.running(this.old).some(({ replica }) => replica.isReady && replica.node!.id <= this.size);
  }

  /** Replaces the new replicas with old ones, one at a time. Returns false if one does not get ready. */
  private async rollBack(stopsFirst: boolean): Promise<boolean> {
    const { size, spares, ending } = this.plan;
    const isShort = (): boolean => this.running(this.old).length < size + spares;
    const startOld = (): Promise<boolean> => this.ready([this.takeStep(() => this.start(this.old))]);
    this.log('the platform rolls back');
    // Ending a further voter before the last one is replaced would cost the majority.
    while (this.slots.filter(({ isWanted }) => isWanted).length < size + spares)
      if (!(await startOld())) return false;
    for (const slot of this.running(this.next)) {
      if (!stopsFirst && isShort() && !(await startOld())) return false;
      await this.takeStep(() => this.end([slot], ending));
      if (stopsFirst && isShort() && !(await startOld())) return false;
    }
    return true;
  }

  private launch(version: Version, id: NodeId | undefined): Replica {
    const { setup, clockErrorMs } = this.plan;
    if (id !== undefined && (setup === 'folders' || setup === 'durable') && !this.folders.has(id))
      this.folders.set(id, new this.next.release.SimulatedDisk(id, this.world.random.fork()));
    const seat = setup === 'discover' ? undefined : { id: id!, folder: this.folders.get(id!) };
    const name = `${version === this.old ? 'old' : 'new'}${this.replicas.length + 1}`;
    const replica = new Replica(this, name, version, seat);
    if (clockErrorMs !== undefined) replica.clockErrorMs = this.world.random.pick([-1, 0, 1]) * clockErrorMs;
    this.replicas.push(replica);
    replica.log('starts');
    runProgram(this, replica, this.oracle);
    return replica;
  }

  private takeStep<T>(action: () => T): T {
    this.step++;
    for (const fault of this.plan.faults.filter(({ step }) => step === this.step)) {
      this.world.schedule.after(fault.afterMs, () => this.strike(fault));
      const lasts = typeof fault.what === 'number' ? fault.what : RESTART_MS;
      this.faultsEnd = Math.max(this.faultsEnd, this.world.now + fault.afterMs + lasts);
    }
    return action();
  }

  private strike({ what, strikesCanary }: Fault): void {
    const { size, spares } = this.plan;
    // A canary in `members` never returns, and only an operator can give up one whose end nobody has seen.
    const running = (strikesCanary ? this.running(this.next) : this.slots).filter(
      ({ replica }) =>
        replica.state !== 'ended' && !replica.isCutOff && (replica.seat?.id ?? 0) <= size + spares,
    );
    if (running.length === 0) return;
    const slot = this.world.random.pick(running);
    const { replica } = slot;
    if (typeof what === 'number') return this.cutOff(replica, what);
    replica.kill(what === 'SIGKILL');
    this.world.schedule.after(RESTART_MS, () => {
      if (slot.isWanted) slot.replica = this.launch(replica.version, replica.seat?.id);
    });
  }

  private async poll(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    for (const end = this.world.now + timeoutMs; !condition(); await this.time.wait(POLL_MS))
      if (this.world.now >= end) return false;
    return true;
  }
}
