// Unlike the global function, this import still works under the fake timers of a test.
import { setImmediate } from 'node:timers/promises';
import type { Configuration } from '@coterie/config';
import { type NodeId, type Plugin, sameRing } from '@coterie/sdk';
import { clientOn, type EngineClient, type EngineDescription, type UseOptions } from '@coterie/sdk/define';
import { getOrCreate } from '../get-or-create.js';
import { Coverage } from '../trace/coverage.js';
import { Trace } from '../trace/trace.js';
import { configure, type SectionSettings, type Settings } from './configuration.js';
import { SimulatedDisk, type RingIdDamage } from './disk.js';
import { Frames } from './frames.js';
import { BoundSockets, SimulatedMachine } from './machine.js';
import { SimulatedNetwork } from './network.js';
import { SimulatedNode } from './node.js';
import { withClassicPlugins, type SimulatedPlugin } from './plugins.js';
import { Prng } from './prng.js';
import { SimulatedProcess, WALL_START } from './process.js';
import { ProgramHost } from './program-host.js';
import { SimulatedPrograms } from './programs.js';
import { SimulatedActions } from './actions.js';
import { EventQueue } from './event-queue.js';
import { injectable, type SocketTransport } from './socket-transport.js';
import { socketTransports, type SocketTransportName } from './socket-transports.js';
import { Socket } from './transport.js';

export interface ClusterOptions {
  /** The number of nodes, with ids from 1, or the ids. */
  readonly nodes: number | readonly NodeId[];
  /** The seed of all randomness. The same seed gives the same run. Default 1. */
  readonly seed?: number;
  /**
   * Plugins besides cpg, confdb, quorum and votequorum. A function is called at each start of a node, so that nodes can
   * run different plugins or versions.
   */
  readonly plugins?: readonly SimulatedPlugin[] | ((node: NodeId) => readonly SimulatedPlugin[]);
  /**
   * The transport between the nodes. Default: the simulation carries the ring's packets without sockets. With a real
   * transport it carries UDP datagrams, and faults strike those.
   */
  readonly transport?: SocketTransportName | SocketTransport;
  /** Number of links, each with an address of every node. Default 1. */
  readonly links?: number;
  /** Settings of corosync.conf. Defaults: token 1000 ms, votequorum. */
  readonly config?: SectionSettings;
  /** Settings of single nodes in the nodelist, such as `{ 1: { quorum_votes: 2 } }`. */
  readonly nodelist?: Readonly<Record<NodeId, Settings>>;
  /**
   * Whether the nodes have state folders. Without them, like members in containers, they keep only their ring sequence
   * number. Default true.
   */
  readonly folders?: boolean;
  /** Returns the memory limits of a node's heap and container. Called at each start. Default: no limits. */
  readonly memory?: (
    node: NodeId,
  ) => { readonly heapBytes: number; readonly processBytes: number } | undefined;
  /** @deprecated Has no effect: queries behave as on real nodes. */
  readonly staleReads?: boolean;
  /** Milliseconds that the monotonic clocks show at the start. Default 0. */
  readonly uptime?: number;
  /** The sequence numbers of every ring start after this one, below 2^32. Default 0. The trace always counts from 0. */
  readonly startSeq?: number;
}

/** After at most this many virtual milliseconds, pending promises of engines run. */
const SETTLE_EVERY = 10;

/** Creates a cluster in one process on virtual time. Start its nodes with `start()`. */
export function cluster(options: ClusterOptions): SimulatedCluster {
  return new SimulatedCluster(options);
}

/** Unmodified executives with a simulated network, disks and clients. One seed decides everything. */
export class SimulatedCluster {
  readonly ids: readonly NodeId[];
  readonly random: Prng;
  readonly network: SimulatedNetwork;
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly schedule = new EventQueue();
  /** The fakes for the actions of engines, and their runs. */
  readonly actions = new SimulatedActions(() => this.now);
  /** By id, the latest life of each node. */
  private readonly running = new Map<NodeId, SimulatedNode>();
  private readonly lives = new Map<NodeId, number>();
  private readonly disks = new Map<NodeId, SimulatedDisk>();
  private readonly clockErrors = new Map<NodeId, number>();
  private readonly machines = new Map<NodeId, SimulatedPrograms>();
  private readonly sockets = new Map<NodeId, Socket>();
  private readonly bound = new BoundSockets();
  /** Checks the packets of transports with sockets. */
  readonly frames = new Frames((what) => this.trace.violate('T1', what));
  private readonly transport: SocketTransport | undefined;
  /** Number of links of each node. */
  readonly links: number;
  private readonly plugins: (node: NodeId) => readonly SimulatedPlugin[];
  private readonly settings = new Map<NodeId, SectionSettings>();
  /** The nodelists of the nodes that do not list all. */
  private readonly nodelists = new Map<NodeId, readonly NodeId[]>();
  private readonly configurations = new Map<NodeId, Configuration>();
  private unsettled = false;
  private settledAt = 0;
  /** The programs of {@link use} that wait for an answer. */
  private readonly calling = new Set<ProgramHost>();
  private driving = false;
  /** Calls of {@link runUntil} that have not returned. */
  private runs = 0;

  constructor(private readonly options: ClusterOptions) {
    const { nodes, seed = 1, plugins = [], config = {}, transport, links = 1 } = options;
    this.transport = typeof transport === 'string' ? socketTransports[transport] : transport;
    this.links = links;
    this.ids = typeof nodes === 'number' ? Array.from({ length: nodes }, (_, i) => i + 1) : nodes;
    this.plugins = typeof plugins === 'function' ? plugins : () => plugins;
    for (const id of this.ids) this.settings.set(id, config);
    this.random = new Prng(seed);
    this.trace = new Trace(() => this.schedule.now);
    this.network = new SimulatedNetwork(this.schedule, this.random.fork(), this.ids, (to, bytes, route) =>
      route === undefined ? this.sockets.get(to)?.receive(bytes) : this.bound.deliver(bytes, route),
    );
  }

  /** Virtual milliseconds since the beginning. */
  get now(): number {
    return this.schedule.now;
  }

  /** What a correct wall clock shows, in milliseconds since the Unix epoch. */
  get wall(): number {
    return WALL_START + this.now;
  }

  /** The nodes that are alive, in the order of their ids. */
  get nodes(): readonly SimulatedNode[] {
    return this.ids.map((id) => this.alive(id)).filter((node) => node !== undefined);
  }

  /** A node that is up. @throws RangeError if it is down */
  node(id: NodeId): SimulatedNode {
    const node = this.alive(id);
    if (node === undefined) throw new RangeError(`node ${id} is down`);
    return node;
  }

  alive(id: NodeId): SimulatedNode | undefined {
    const node = this.running.get(id);
    return node?.alive ? node : undefined;
  }

  disk(id: NodeId): SimulatedDisk {
    return getOrCreate(this.disks, id, () => new SimulatedDisk(id, this.random.fork()));
  }

  /** Programs that engines can start on a node. They survive a crash of the daemon. */
  programs(id: NodeId): SimulatedPrograms {
    return getOrCreate(this.machines, id, () => new SimulatedPrograms(this.schedule, id));
  }

  /**
   * Starts a program on a node, and returns its client of an engine that `defineEngine` has made. It is the real
   * client, so it survives restarts of the node. While a call waits and the test runs nothing else, virtual time passes
   * by itself.
   */
  use<D extends EngineDescription>(
    engine: D,
    node: NodeId = this.ids[0]!,
    options?: UseOptions,
  ): EngineClient<D> {
    const host: ProgramHost = new ProgramHost({
      schedule: this.schedule,
      connect: () => this.alive(node)?.connect(engine.service),
      log: () => this.alive(node)?.log ?? [],
      waiting: (calls) => {
        // The test may continue from an answer.
        this.unsettled = true;
        if (calls === 0) return void this.calling.delete(host);
        this.calling.add(host);
        if (!this.driving) void this.drive();
      },
    });
    return clientOn(engine, host, options);
  }

  /** The configured size limit of packets with messages, in bytes. */
  get netmtu(): number {
    return this.configuration(this.ids[0]!).totem.netmtu;
  }

  /** Starts these nodes, or all. They must be down. */
  start(...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) this.startOne(id);
  }

  /**
   * Sets a node's wall clock to `errorMs` ahead of {@link wall}. The node may be down, and keeps the offset across
   * restarts.
   */
  setClock(id: NodeId, errorMs: number): void {
    this.note(`clock of ${id} is off by ${errorMs} ms`);
    this.clockErrors.set(id, errorMs);
  }

  /** Like {@link setClock}, but relative to the clock's current value. */
  stepClock(id: NodeId, milliseconds: number): void {
    this.setClock(id, (this.clockErrors.get(id) ?? 0) + milliseconds);
  }

  /** Splits the network: only nodes in the same group can reach each other. See {@link network} for finer cuts. */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.note(`partition ${groups.map((group) => `[${group.join(' ')}]`).join(' ')}`);
    this.network.partition(...groups);
  }

  /** Undoes all cuts of the network. */
  heal(): void {
    this.note('heal');
    this.network.heal();
  }

  /**
   * Kills the node's daemon. Its companion process sends the leave message, so the others form a new ring within
   * milliseconds.
   */
  kill(id: NodeId): void {
    this.node(id).kill();
  }

  /** Crashes the node silently, like a machine failure. The others wait for their timeouts. */
  crash(id: NodeId): void {
    this.node(id).crash();
  }

  /** Makes the node leave the ring gracefully and exit. */
  leave(id: NodeId): void {
    this.node(id).leave();
    this.unsettled = true;
  }

  /**
   * Crashes the node if it is up, and starts it again. `ringId` damages the file with its ring sequence meanwhile. Ring
   * ids may repeat then, so the checkers of delivery and membership cannot judge such a run.
   */
  restart(id: NodeId, { ringId }: { readonly ringId?: RingIdDamage } = {}): void {
    this.alive(id)?.crash();
    if (ringId !== undefined) {
      this.note(`ring id of ${id} ${ringId}`);
      this.disk(id).damageRingId(ringId);
    }
    this.start(id);
  }

  /** Changes settings in corosync.conf of these nodes, or of all, without a reload. */
  write(settings: SectionSettings, ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      const merged: Record<string, Settings> = {};
      for (const [name, section] of [...Object.entries(this.settings.get(id)!), ...Object.entries(settings)])
        merged[name] = { ...merged[name], ...section };
      this.settings.set(id, merged);
      this.configurations.delete(id);
    }
  }

  /** Changes the nodelist in corosync.conf of these nodes, or of all, without a reload. */
  list(listed: readonly NodeId[], ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      this.nodelists.set(id, listed);
      this.configurations.delete(id);
    }
  }

  /**
   * Changes settings in corosync.conf of these nodes, or of all, and reloads it. Nodes that are down read it when they
   * start.
   * @throws TypeError for a file that a running daemon would refuse
   */
  reload(settings: SectionSettings, ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      this.write(settings, id);
      this.alive(id)?.reload();
    }
  }

  /** Adds a line to the trace about what a test does to the cluster. */
  note(what: string): void {
    this.trace.record(0, 0, { kind: 'fault', what });
  }

  /** Advances virtual time. */
  async run(milliseconds: number): Promise<void> {
    const end = this.now + milliseconds;
    await this.runUntil(() => false, milliseconds, Infinity);
    this.schedule.now = end;
  }

  /**
   * Advances virtual time until the condition holds. Returns false if it does not within `limit` virtual milliseconds,
   * by default 60,000. The condition is evaluated after each event, but at most once in `every` milliseconds.
   */
  async runUntil(condition: () => boolean, limit = 60_000, every = 0): Promise<boolean> {
    this.runs++;
    try {
      const end = this.now + limit;
      await this.settle();
      for (let looked = -Infinity, hasStepped = false; ;) {
        if (this.now >= looked + every) {
          looked = this.now;
          if (condition()) return true;
        }
        if (this.schedule.next <= end && this.schedule.step()) hasStepped = true;
        else if (!hasStepped || every === Infinity || condition()) return condition();
        else {
          // The last event may have resolved a promise that leads to more, as when all nodes load their disks in
          // slices.
          hasStepped = false;
          this.unsettled = true;
        }
        if (this.unsettled || this.now >= this.settledAt + SETTLE_EVERY) await this.settle();
      }
    } finally {
      this.runs--;
    }
  }

  /**
   * Whether each live node is on a ring with exactly the live nodes that it can reach, and their engines are
   * synchronised.
   */
  get stable(): boolean {
    // This runs after every event; mostly one node is enough to answer.
    for (const { alive, synchronised, state } of this.running.values())
      if (alive && !(synchronised && state === 'operational')) return false;
    const { nodes, network } = this;
    return nodes.every(({ id: own, view }) => {
      if (view === undefined) return false;
      const peers = nodes.filter(({ id }) => network.joined(id, own, this.links));
      const shares = ({ id, view: theirs }: SimulatedNode, i: number): boolean =>
        theirs !== undefined && sameRing(theirs.ring, view.ring) && view.members[i] === id;
      return view.members.length === peers.length && peers.every(shares);
    });
  }

  /**
   * Advances virtual time until the cluster is {@link stable}.
   * @throws Error with the end of the trace if that takes more than `limit` virtual milliseconds, by default 60,000
   */
  async settled(limit = 60_000): Promise<void> {
    if (await this.runUntil(() => this.stable, limit)) return;
    const last = this.trace.text().split('\n').slice(-40).join('\n');
    throw new Error(`no common ring within ${limit} ms:\n${last}`);
  }

  /** Lets time pass for the calls that wait, but never beside a test that does so itself. */
  private async drive(): Promise<void> {
    this.driving = true;
    while (this.calling.size > 0) {
      await setImmediate();
      if (this.runs > 0) continue;
      this.unsettled = false;
      this.settledAt = this.now;
      while (this.calling.size > 0 && !this.unsettled && this.now < this.settledAt + SETTLE_EVERY)
        if (!this.schedule.step()) this.calling.clear();
    }
    this.driving = false;
  }

  private startOne(id: NodeId): void {
    if (this.alive(id) !== undefined) throw new RangeError(`node ${id} is up`);
    // The node may get other plugins, with other sections.
    if (typeof this.options.plugins === 'function') this.configurations.delete(id);
    const life = (this.lives.get(id) ?? 0) + 1;
    this.lives.set(id, life);
    const process = new SimulatedProcess(
      this.schedule,
      this.options.uptime ?? 0,
      () => this.clockErrors.get(id) ?? 0,
    );
    const socket = new Socket(id, process, this.network);
    this.sockets.set(id, socket);
    const node = new SimulatedNode({
      transports: this.transportsOf(id, process, socket),
      id,
      life,
      process,
      socket,
      plugins: this.pluginsOf(id),
      configuration: () => this.configuration(id),
      disk: this.disk(id),
      folder: this.options.folders ?? true,
      programs: this.programs(id),
      actions: this.actions.on(id),
      memory: this.options.memory?.(id),
      startSeq: this.options.startSeq ?? 0,
      random: this.random.fork(),
      coverage: this.coverage,
      record: (happening) => {
        // The executive of a crashed node may still finish its current callback.
        if (process.alive || happening.kind === 'fail') this.trace.record(id, life, happening);
      },
    });
    this.running.set(id, node);
    node.start();
    this.unsettled = true;
  }

  private transportsOf(id: NodeId, process: SimulatedProcess, socket: Socket): Plugin['transports'] {
    const { transport, network, bound, frames } = this;
    if (transport === undefined) return {};
    const machine = new SimulatedMachine(id, process, network, bound, socket.companions);
    return { [transport.name]: injectable(transport, { machine, socket, network, frames }) };
  }

  private pluginsOf(id: NodeId): readonly SimulatedPlugin[] {
    return withClassicPlugins(this.plugins(id));
  }

  private configuration(id: NodeId): Configuration {
    let configuration = this.configurations.get(id);
    if (configuration === undefined) {
      const listed = this.nodelists.get(id) ?? this.ids;
      configuration = configure(id, listed, this.settings.get(id)!, this.pluginsOf(id), {
        transport: this.transport?.name ?? 'sim',
        totem: this.transport?.totem,
        links: this.links,
        nodelist: this.options.nodelist,
      });
      // A configuration with a key can be used once, because the executive wipes the key.
      if (configuration.key === undefined) this.configurations.set(id, configuration);
    }
    return configuration;
  }

  /** Runs pending promises; virtual time stands still. */
  private async settle(): Promise<void> {
    this.unsettled = false;
    this.settledAt = this.now;
    await setImmediate();
  }
}
