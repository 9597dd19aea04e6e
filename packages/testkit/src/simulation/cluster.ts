// Unlike the global function, this import still works under the fake timers of a test.
import { setImmediate } from 'node:timers/promises';
import type { Configuration } from '@coterie/config';
import { restartReaders } from '@coterie/define/internal';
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
  /** Either the number of nodes, which then have ids from 1 upwards, or a list of node ids. */
  readonly nodes: number | readonly NodeId[];
  /** The seed for all random decisions. The same seed always produces the same run. Default 1. */
  readonly seed?: number;
  /**
   * The plugins that the nodes run in addition to cpg, confdb, quorum and votequorum. If this is a function, it is
   * called each time a node starts, so different nodes can run different plugins or versions.
   */
  readonly plugins?: readonly SimulatedPlugin[] | ((node: NodeId) => readonly SimulatedPlugin[]);
  /**
   * The transport that connects the nodes. By default, the simulation passes the ring's packets directly from node to
   * node, without sockets. If you choose a real transport, the simulation carries that transport's UDP datagrams, and
   * network faults affect the datagrams.
   */
  readonly transport?: SocketTransportName | SocketTransport;
  /** The number of links. Every node has one address on each link. Default 1. */
  readonly links?: number;
  /** The settings in corosync.conf. By default, the token timeout is 1000 ms and the quorum provider is votequorum. */
  readonly config?: SectionSettings;
  /** Nodelist settings for individual nodes, keyed by node id, such as `{ 1: { quorum_votes: 2 } }`. */
  readonly nodelist?: Readonly<Record<NodeId, Settings>>;
  /**
   * Whether the nodes have state folders. A node without a state folder, like a member in a container, keeps only its
   * ring sequence number across restarts. Default true.
   */
  readonly folders?: boolean;
  /**
   * Returns the memory limits of a node's heap and of its container. It is called each time a node starts. By default,
   * there are no limits.
   */
  readonly memory?: (
    node: NodeId,
  ) => { readonly heapBytes: number; readonly processBytes: number } | undefined;
  /** The value of the nodes' monotonic clocks when the simulation starts, in milliseconds. Default 0. */
  readonly uptime?: number;
  /**
   * The number after which each ring starts to number its packets. It must be below 2^32. The trace always counts from
   * 0, whatever this value is. Default 0.
   */
  readonly startSeq?: number;
}

/** After at most this many virtual milliseconds, pending promises of engines run. */
const SETTLE_EVERY = 10;

/**
 * Creates a simulated cluster, which runs inside the current process on virtual time. Call `start()` to start its
 * nodes.
 */
export function cluster(options: ClusterOptions): SimulatedCluster {
  return new SimulatedCluster(options);
}

/**
 * A cluster whose nodes run the real, unmodified executive on a simulated network, with simulated disks and clients.
 * One seed determines all random decisions, so every run can be reproduced.
 */
export class SimulatedCluster {
  readonly ids: readonly NodeId[];
  readonly random: Prng;
  readonly network: SimulatedNetwork;
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly schedule = new EventQueue();
  /** The fakes that replace the engines' actions, and a record of each attempt. */
  readonly actions = new SimulatedActions(() => this.now);
  /** By id, the latest life of each node. */
  private readonly running = new Map<NodeId, SimulatedNode>();
  private readonly lives = new Map<NodeId, number>();
  private readonly disks = new Map<NodeId, SimulatedDisk>();
  private readonly clockErrors = new Map<NodeId, number>();
  private readonly machines = new Map<NodeId, SimulatedPrograms>();
  private readonly sockets = new Map<NodeId, Socket>();
  private readonly bound = new BoundSockets();
  /** Checks that a transport with sockets delivers only packets that were sent, and delivers them unchanged. */
  readonly frames = new Frames((what) => this.trace.violate('T1', what));
  private readonly transport: SocketTransport | undefined;
  /** The number of links that each node has. */
  readonly links: number;
  private readonly pluginsOf: (node: NodeId) => readonly SimulatedPlugin[];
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
    this.pluginsOf = (id) => withClassicPlugins(typeof plugins === 'function' ? plugins(id) : plugins);
    for (const id of this.ids) this.settings.set(id, config);
    this.random = new Prng(seed);
    // A node changes its parser of rows after it has read a megabyte, so half of the seeds begin with each parser.
    restartReaders(seed % 2 === 1);
    this.trace = new Trace(() => this.schedule.now);
    this.network = new SimulatedNetwork(this.schedule, this.random.fork(), this.ids, (to, bytes, route) =>
      route === undefined ? this.sockets.get(to)?.receive(bytes) : this.bound.deliver(bytes, route),
    );
  }

  /** The virtual time since the simulation began, in milliseconds. */
  get now(): number {
    return this.schedule.now;
  }

  /** The time that a correct wall clock would show, in milliseconds since the Unix epoch. */
  get wall(): number {
    return WALL_START + this.now;
  }

  /** The nodes that are running, in the order of their ids. */
  get nodes(): readonly SimulatedNode[] {
    return this.ids.map((id) => this.alive(id)).filter((node) => node !== undefined);
  }

  /**
   * Returns the running node with this id.
   * @throws RangeError if the node is down
   */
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

  /** Returns the simulated programs that engines can start on a node. These programs survive a crash of the daemon. */
  programs(id: NodeId): SimulatedPrograms {
    return getOrCreate(this.machines, id, () => new SimulatedPrograms(this.schedule, id));
  }

  /**
   * Starts a program on a node (by default the first node), and returns the program's client for an engine that was
   * created with `defineEngine`. This is the real client, so it survives restarts of the node. While the test is
   * waiting for a call and is not running the simulation itself, virtual time advances automatically.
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

  /** The configured maximum size of a packet that carries messages (`totem.netmtu`), in bytes. */
  get netmtu(): number {
    return this.configuration(this.ids[0]!).totem.netmtu;
  }

  /** Starts the given nodes, or all nodes if no ids are given. The nodes must not be running. */
  start(...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) this.startOne(id);
  }

  /**
   * Sets a node's wall clock to run `errorMs` milliseconds ahead of {@link wall}. This also works while the node is
   * down, and the offset persists across restarts.
   */
  setClock(id: NodeId, errorMs: number): void {
    this.note(`clock of ${id} is off by ${errorMs} ms`);
    this.clockErrors.set(id, errorMs);
  }

  /** Like {@link setClock}, but moves the node's wall clock by `milliseconds` from its current value. */
  stepClock(id: NodeId, milliseconds: number): void {
    this.setClock(id, (this.clockErrors.get(id) ?? 0) + milliseconds);
  }

  /**
   * Splits the network, so that only nodes in the same group can reach each other. To cut individual connections, use
   * {@link network}.
   */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.note(`partition ${groups.map((group) => `[${group.join(' ')}]`).join(' ')}`);
    this.network.partition(...groups);
  }

  /** Repairs all partitions and cut connections in the network. */
  heal(): void {
    this.note('heal');
    this.network.heal();
  }

  /**
   * Kills the node's daemon, as `kill -9` would. The daemon's companion process tells the other nodes that the node has
   * left, so they form a new ring within milliseconds.
   */
  kill(id: NodeId): void {
    this.node(id).kill();
  }

  /** Crashes the node as if its machine had failed. The other nodes notice only when their timeouts expire. */
  crash(id: NodeId): void {
    this.node(id).crash();
  }

  /** Makes the node leave the ring gracefully and exit. */
  leave(id: NodeId): void {
    this.node(id).leave();
    this.unsettled = true;
  }

  /**
   * Crashes the node if it is running, and then starts it again.
   *
   * The `ringId` option damages the file that stores the node's ring sequence number while the node is down. Ring ids
   * may then repeat, so `DeliveryChecker` and `MembershipChecker` cannot check such a run.
   */
  restart(id: NodeId, { ringId }: { readonly ringId?: RingIdDamage } = {}): void {
    this.alive(id)?.crash();
    if (ringId !== undefined) {
      this.note(`ring id of ${id} ${ringId}`);
      this.disk(id).damageRingId(ringId);
    }
    this.start(id);
  }

  /**
   * Changes settings in the corosync.conf of the given nodes, or of all nodes if no ids are given. The nodes do not
   * reload the file.
   */
  write(settings: SectionSettings, ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      const merged: Record<string, Settings> = {};
      for (const [name, section] of [...Object.entries(this.settings.get(id)!), ...Object.entries(settings)])
        merged[name] = { ...merged[name], ...section };
      this.settings.set(id, merged);
      this.configurations.delete(id);
    }
  }

  /**
   * Sets the nodelist to `listed` in the corosync.conf of the given nodes, or of all nodes if no ids are given. The
   * nodes do not reload the file.
   */
  list(listed: readonly NodeId[], ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      this.nodelists.set(id, listed);
      this.configurations.delete(id);
    }
  }

  /**
   * Changes settings in the corosync.conf of the given nodes, or of all nodes if no ids are given, and makes the nodes
   * reload the file. Nodes that are down read the file when they start.
   * @throws TypeError if a running daemon would refuse the changed file
   */
  reload(settings: SectionSettings, ...ids: readonly NodeId[]): void {
    for (const id of ids.length > 0 ? ids : this.ids) {
      this.write(settings, id);
      this.alive(id)?.reload();
    }
  }

  /** Adds a line to the trace that describes what the test is doing to the cluster. */
  note(what: string): void {
    this.trace.record(0, 0, { kind: 'fault', what });
  }

  /** Runs the simulation for this many milliseconds of virtual time. */
  async run(milliseconds: number): Promise<void> {
    const end = this.now + milliseconds;
    await this.runUntil(() => false, milliseconds, Infinity);
    this.schedule.now = end;
  }

  /**
   * Runs the simulation until `condition` returns true, and then resolves with true. Resolves with false if that does
   * not happen within `limit` milliseconds of virtual time (60,000 by default). The condition is evaluated after each
   * event, but at most once in `every` milliseconds.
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
   * Whether every running node is in a ring with exactly the running nodes that it can reach, and has finished
   * synchronising its engines.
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
   * Runs the simulation until the cluster is {@link stable}.
   * @throws Error if that takes more than `limit` milliseconds of virtual time (60,000 by default). The error's message
   * contains the end of the trace.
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
