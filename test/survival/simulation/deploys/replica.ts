import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster, SimulatedDisk } from '@coterie/testkit';
import { Node } from './node.js';
import { engineOf, type EngineName, type Release } from './release.js';

/** As in `Discovery`. */
const REPORT_INTERVAL_MS = 400;
const REPORT_DEBOUNCE_MS = 10;
const TURN_TIMEOUT_MS = 8000;
const LATENCY_MS = 0.3;

/** A version of the program. */
export interface Version {
  readonly release: Release;
  readonly engines: readonly EngineName[];
}

/** What the replicas of one platform share. */
export interface Site {
  readonly world: Pick<SimulatedCluster, 'schedule' | 'random'>;
  readonly size: number;
  readonly durable: boolean;
  readonly replicas: readonly Replica[];
  /** The addresses behind the name of `discover`. */
  lookUp(): readonly string[];
  log(line: string): void;
}

/** The place of a replica that is listed in `members`. */
export interface Seat {
  readonly id: NodeId;
  readonly folder: SimulatedDisk | undefined;
}

/** The process of a program that calls `join`. It does in virtual time what `NodeHost` and `Discovery` do. */
export class Replica {
  node: Node | undefined;
  state: 'runs' | 'stops' | 'ended' = 'runs';
  isCutOff = false;
  /** By how much the wall clock is ahead. Set it before the node is built. */
  clockErrorMs = 0;
  readonly address: string;
  private readonly roster: InstanceType<Release['Roster']> | undefined;
  private readonly states = new Map<string, unknown>();
  private addresses: ReadonlyMap<NodeId, string> = new Map();
  private isBuilding = false;
  private isStepDue = false;
  private told = '';
  private announced = '';

  /** @param seat undefined for `discover` */
  constructor(
    private readonly site: Site,
    readonly name: string,
    readonly version: Version,
    readonly seat: Seat | undefined,
  ) {
    this.address = `10.1.0.${site.replicas.length + 1}`;
    this.roster = seat ? undefined : new version.release.Roster(name, this.address, site.size, this.now);
    this.every(REPORT_INTERVAL_MS, () => this.step(true));
  }

  get isReady(): boolean {
    return this.state === 'runs' && (this.node?.quorate.length ?? 0) > 0;
  }

  private get now(): number {
    return this.site.world.schedule.now;
  }

  private get id(): NodeId | undefined {
    return this.seat?.id ?? this.roster!.id;
  }

  /** Runs `work` after this time, unless the process has ended. */
  after(milliseconds: number, work: () => void): void {
    this.site.world.schedule.after(milliseconds, () => this.state !== 'ended' && work());
  }

  every(milliseconds: number, work: () => void): void {
    const repeat = (): void => {
      this.after(milliseconds, repeat);
      work();
    };
    this.after(0, repeat);
  }

  /** SIGTERM. */
  stop(): void {
    if (this.state !== 'runs') return;
    this.state = 'stops';
    const { roster } = this;
    const deadline = this.now + TURN_TIMEOUT_MS;
    if (roster) roster.phase = 'waits';
    const awaitTurn = (): void => {
      if (this.node === undefined) return this.exit();
      this.step(false);
      // Releases up to 0.1.6 take no turns.
      if (roster?.turnObstacle?.(this.now) !== undefined && this.now < deadline)
        return this.after(REPORT_DEBOUNCE_MS, awaitTurn);
      if (roster) roster.phase = 'leaves';
      this.stepSoon();
      void this.node.executive.leave('SIGTERM');
    };
    awaitTurn();
  }

  /** SIGKILL. @param goodbye false for the first process of a container, and for a machine that fails */
  kill(goodbye: boolean): void {
    if (this.state === 'ended') return;
    this.log(goodbye ? 'is killed' : 'vanishes');
    this.node?.end(goodbye);
    this.node = undefined;
    this.state = 'ended';
  }

  log(line: string): void {
    this.site.log(`[${this.name} ${this.node?.id ?? '-'}] ${line}`);
  }

  private exit(): void {
    if (this.state === 'ended') return;
    this.roster?.release(this.now, this.now);
    this.report();
    this.log('exits');
    this.state = 'ended';
  }

  private stepSoon(): void {
    if (this.isStepDue) return;
    this.isStepDue = true;
    this.after(REPORT_DEBOUNCE_MS, () => {
      this.isStepDue = false;
      this.step(false);
    });
  }

  private step(due: boolean): void {
    const { roster, node, now } = this;
    if (roster !== undefined) {
      const answer = this.site.lookUp();
      [roster.listed, roster.outdated] = answer.includes(this.address) ? [answer, []] : [undefined, answer];
      roster.quorate = node?.quorate ?? [];
      roster.step(now, now);
      if (due || JSON.stringify(roster.report) !== this.told) this.report();
      this.addresses = roster.addresses(now);
    }
    const { id } = this;
    if (node === undefined) return this.build();
    if (node.id !== id) return void node.executive.leave(`it becomes node ${id}`);
    if (this.announced !== this.listed().join()) node.reload();
    this.announced = this.listed().join();
  }

  private report(): void {
    const { roster, site } = this;
    if (roster === undefined) return;
    const report = structuredClone(roster.report);
    this.told = JSON.stringify(report);
    const audience = roster.audience(this.now);
    for (const peer of site.replicas.filter((each) => audience.includes(each.address) && this.reaches(each)))
      peer.after(LATENCY_MS, () => {
        peer.roster!.hear(report, peer.now);
        peer.stepSoon();
      });
  }

  private build(): void {
    const { id, site, version, seat } = this;
    if (id === undefined || this.isBuilding || this.state !== 'runs') return;
    this.isBuilding = true;
    this.roster?.vacate();
    this.after(site.world.random.pick([20, 200, 600]), () => {
      this.isBuilding = false;
      if (this.id !== id) return;
      const { release } = version;
      const carryOver = { states: this.states, wanted: () => this.state === 'runs' };
      const node = (this.node = new Node({
        ...{ release, id, world: site.world, size: site.size, folder: seat?.folder },
        engines: version.engines.map((name) => ({ name, plugin: engineOf(release, name, site.durable) })),
        clockErrorMs: this.clockErrorMs,
        ports: seat ? {} : { carryOver, discovers: true },
        listed: () => this.listed(),
        send: (to, bytes, lag) => this.send(id, to, bytes, lag),
        log: (line) => this.log(line),
      }));
      this.announced = this.listed().join();
      void node.executive.start();
      void node.executive.ended.then(() => this.nodeEnded(node));
    });
  }

  private nodeEnded(node: Node): void {
    if (this.node !== node) return;
    node.end(false);
    this.node = undefined;
    if (this.state === 'stops') return this.exit();
    this.roster?.vacate();
    this.stepSoon();
  }

  /** Members learn of non-voters from their greetings. Here all of them are listed from the start. */
  private listed(): readonly NodeId[] {
    const voters = Array.from({ length: this.site.size }, (_, i) => i + 1);
    const others = this.seat ? voters.length + 1 : undefined;
    return [...new Set([...voters, ...(others ? [others, others + 1, others + 2] : this.addresses.keys())])];
  }

  private send(from: NodeId, to: NodeId, bytes: Uint8Array, lag: number): void {
    const peer = this.site.replicas.find(
      (each) => each.node?.id === to && this.knows(to, each) && each.knows(from, this),
    );
    const target = peer?.node;
    if (target !== undefined && this.reaches(peer!))
      this.site.world.schedule.after(LATENCY_MS + lag, () => target.socket.receive(bytes));
  }

  /** Whether this replica's transport exchanges the packets of a node id with that replica. */
  private knows(id: NodeId, peer: Replica): boolean {
    return this.seat !== undefined || peer === this || this.addresses.get(id) === peer.address;
  }

  private reaches(peer: Replica): boolean {
    return peer === this || !(this.isCutOff || peer.isCutOff);
  }
}
