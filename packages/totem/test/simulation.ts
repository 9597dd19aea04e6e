import type { Logger, NodeId, PacketBatch, RingId } from '@coterie/contract';
import { SlabPool } from '@coterie/contract';
import { EventQueue, Prng, SimulatedNetwork, SimulatedProcess } from '@coterie/testkit/simulation';
import { createTotem } from '@coterie/totem';
import type {
  Configuration,
  PacketObserver,
  RingState,
  TotemPorts,
  TotemSettings,
  TotemUpcalls,
} from '@coterie/totem';
import { PacketRing } from './packet-ring.js';

export { EventQueue as Schedule, Prng } from '@coterie/testkit/simulation';

/** What a node saw, in order. */
export type Observation =
  | { readonly kind: 'regular' | 'transitional'; readonly ring: RingId; readonly members: readonly NodeId[] }
  | { readonly kind: 'deliver'; readonly from: NodeId; readonly text: string };

const silent: Logger = {
  error: () => undefined,
  warn: () => undefined,
  info: () => undefined,
  debug: () => undefined,
  trace: () => undefined,
  enabled: () => false,
};

/** What the simulation needs of the protocol: all of Totem, or its ring alone with a message a packet. */
export interface Protocol {
  start(): void;
  receive(batch: PacketBatch): void;
  join(group: string, deliver: (from: NodeId, view: DataView, offset: number, length: number) => void): void;
  multicast(group: string, bytes: Uint8Array): boolean;
  synchronised(): void;
  leave(): void;
  readonly state: RingState;
}

/** One run of a node's protocol, from its start to its crash. */
export class SimulatedNode {
  readonly log: Observation[] = [];
  readonly sent: string[] = [];
  /** What it has logged as errors. */
  readonly errors: string[] = [];
  readonly warnings: string[] = [];
  readonly totem: Protocol;
  readonly process: SimulatedProcess;
  /** What arrives while the node takes the packets before a token out of its sockets. */
  onDrain: () => void = () => undefined;
  synchronised = false;
  fatal: Error | undefined;
  private readonly barriers = new Set<NodeId>();
  private barrierSent = false;
  private resumesAt = 0;
  private counter = 0;
  private outgoing: { to: NodeId; bytes: Uint8Array }[] = [];

  constructor(
    readonly world: World,
    readonly id: NodeId,
    readonly incarnation: number,
    settings: TotemSettings,
  ) {
    this.process = new SimulatedProcess(world.schedule, 0);
    const ports: TotemPorts = {
      clock: this.process,
      timers: this.process,
      random: world.random,
      log: {
        ...silent,
        error: (message) => void this.errors.push(message),
        warn: (message) => void this.warnings.push(message),
      },
      observer: world.observe(id),
      ringIds: {
        load: () => world.disks.get(id) ?? 0,
        prepare: (sequence) => world.prepareRingId(id, sequence),
        reserve: (sequence, done) => world.reserveRingId(id, sequence, (error) => this.alive && done(error)),
      },
      transport: {
        broadcast: (slab, offset, length) => this.queue(0, slab.bytes.slice(offset, offset + length)),
        unicast: (to, slab, offset, length) => {
          this.queue(to, slab.bytes.slice(offset, offset + length));
          return true;
        },
        flush: () => this.flush(),
        drain: () => this.onDrain(),
      },
    };
    const create = world.packets ? PacketRing.create : createTotem;
    this.totem = create(settings, ports, {
      configuration: (configuration) => this.configuration(configuration),
      tokenForwarded: () => this.tokenForwarded(),
      stateChanged: (state, reason) => world.trace(id, state, reason),
      fatal: (error) => (this.fatal = error),
      ...world.upcalls(this),
    });
    this.totem.join('a', (from, view, offset, length) => {
      const bytes = new Uint8Array(view.buffer, view.byteOffset + offset, length);
      const end = bytes.indexOf(0);
      this.log.push({ kind: 'deliver', from, text: new TextDecoder().decode(bytes.subarray(0, end)) });
      world.trace(id, 'deliver', `${from}`);
    });
    this.totem.join('sync', (from, view, offset) => this.barrier(from, view.getFloat64(offset)));
    this.totem.start();
  }

  get alive(): boolean {
    return this.process.alive;
  }

  /** Instant until which the process does not run; timers and packets wait until then. */
  get pausedUntil(): number {
    return this.resumesAt;
  }

  set pausedUntil(at: number) {
    this.resumesAt = Math.max(this.resumesAt, at);
    this.process.pause(at - this.world.schedule.now);
  }

  private queue(to: NodeId, bytes: Uint8Array): void {
    this.outgoing.push({ to, bytes });
  }

  private flush(): void {
    const outgoing = this.outgoing;
    this.outgoing = [];
    for (const { to, bytes } of outgoing) this.world.transmit(this, to, bytes);
  }

  /** @param sender the node at whose address it was sent; 0: unknown */
  receive(bytes: Uint8Array, sender = 0): void {
    this.process.input(() => this.hand(bytes, sender));
  }

  private hand(bytes: Uint8Array, sender: NodeId): void {
    const slab = this.world.pool.take();
    slab.bytes.set(bytes);
    const batch: PacketBatch = {
      slab,
      count: 1,
      offsets: Uint32Array.of(0),
      lengths: Uint32Array.of(bytes.length),
      senders: Uint32Array.of(sender),
    };
    this.totem.receive(batch);
    slab.release();
  }

  private configuration(configuration: Configuration): void {
    const { kind, ring, members } = configuration;
    this.log.push({ kind, ring, members });
    this.synchronised = false;
    this.barriers.clear();
    this.barrierSent = kind === 'transitional';
    if (kind === 'regular') {
      this.ring = ring;
      this.members = members;
      this.world.onRing(this);
    }
    this.world.trace(this.id, kind, `${ring.representative}.${ring.sequence} [${members.join(' ')}]`);
  }

  /** Stands for synchronisation: over when a barrier of every member has been delivered. */
  private tokenForwarded(): void {
    if (this.ring === undefined || this.barrierSent) return;
    this.barrierSent = true;
    const bytes = new DataView(new ArrayBuffer(8));
    bytes.setFloat64(0, this.ring.sequence);
    this.totem.multicast('sync', new Uint8Array(bytes.buffer));
  }

  private barrier(from: NodeId, sequence: number): void {
    if (this.synchronised || sequence !== this.ring?.sequence) return;
    this.barriers.add(from);
    if (this.barriers.size < this.members.length) return;
    this.synchronised = true;
    this.totem.synchronised();
  }

  /** Sends a message of about `size` bytes; false if the queue is full or a ring is being formed. */
  send(size: number): boolean {
    if (!this.synchronised) return false;
    const text = `${this.id}/${this.incarnation}/${++this.counter}`;
    const bytes = new Uint8Array(Math.max(size, text.length + 1));
    new TextEncoder().encodeInto(text, bytes);
    if (!this.totem.multicast('a', bytes)) return false;
    this.sent.push(text);
    return true;
  }

  ring: RingId | undefined;
  members: readonly NodeId[] = [];
}

export interface NetworkFaults {
  loss: number;
  duplication: number;
  /** Milliseconds a packet may take beyond the shortest time. */
  jitter: number;
}

/** N nodes on a simulated network. */
export class World {
  readonly schedule = new EventQueue();
  readonly random: Prng;
  readonly disks = new Map<NodeId, number>();
  // Each packet gets a slab of its own; the ring keeps many.
  readonly pool: SlabPool;
  readonly nodes = new Map<NodeId, SimulatedNode>();
  /** Every incarnation there ever was. */
  readonly history: SimulatedNode[] = [];
  readonly faults: NetworkFaults = { loss: 0, duplication: 0, jitter: 0.1 };
  readonly lines: string[] = [];
  chatting = true;
  /** Simulate the ring without the process-group layer: every message is a packet. */
  packets = false;
  diskFull = false;
  /** Milliseconds that a disk takes to keep a ring sequence. */
  diskDelay = 0;
  /** The disks that hang, with the writes that wait for them. */
  readonly hungDisks = new Map<NodeId, (() => void)[]>();
  observe: (node: NodeId) => PacketObserver | undefined = () => undefined;
  /** Further upcalls of a node. */
  upcalls: (node: SimulatedNode) => Partial<TotemUpcalls> = () => ({});
  onRing: (node: SimulatedNode) => void = () => undefined;
  /** Drop a packet on its way? By sender, receiver, bytes. */
  filter: (from: NodeId, to: NodeId, bytes: Uint8Array) => boolean = () => false;
  private readonly network: SimulatedNetwork;

  constructor(
    seed: number,
    readonly ids: readonly NodeId[],
    readonly settings: Partial<TotemSettings> = {},
  ) {
    this.random = new Prng(seed);
    this.network = new SimulatedNetwork(this.schedule, this.random.fork(), ids, (to, bytes) =>
      this.nodes.get(to)?.receive(bytes),
    );
    this.network.latency = 0.05;
    this.network.lateness = 0;
    this.network.filter = (from, to, bytes) => from === to || this.passes(from, to, bytes);
    this.pool = new SlabPool(Math.max(4096, settings.netmtu ?? 0), 64);
  }

  start(id: NodeId): SimulatedNode {
    const incarnation = this.history.filter((n) => n.id === id).length + 1;
    const node = new SimulatedNode(this, id, incarnation, {
      ...defaults(this.ids.length),
      ...this.settings,
      nodeId: id,
    });
    this.nodes.set(id, node);
    this.history.push(node);
    return node;
  }

  startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  crash(id: NodeId): void {
    this.nodes.get(id)!.process.kill();
    this.nodes.delete(id);
  }

  reserveRingId(id: NodeId, sequence: number, done: (error?: Error) => void): void {
    if (this.diskFull) return done(new Error('disk full'));
    if (sequence <= (this.disks.get(id) ?? 0)) return done();
    const waiting = this.hungDisks.get(id);
    if (waiting !== undefined) return void waiting.push(() => this.reserveRingId(id, sequence, done));
    if (this.diskDelay === 0) {
      this.disks.set(id, sequence);
      return done();
    }
    this.schedule.after(this.diskDelay, () => {
      this.disks.set(id, Math.max(sequence + 100, this.disks.get(id) ?? 0));
      done();
    });
  }

  prepareRingId(id: NodeId, sequence: number): boolean {
    if (sequence <= (this.disks.get(id) ?? 0)) return true;
    if (this.diskDelay === 0 && !this.hungDisks.has(id)) return true;
    this.reserveRingId(id, sequence, () => undefined);
    return false;
  }

  recoverDisk(id: NodeId): void {
    const waiting = this.hungDisks.get(id)!;
    this.hungDisks.delete(id);
    for (const write of waiting) write();
  }

  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.network.partition(...groups);
  }

  heal(): void {
    this.network.heal();
  }

  connected(a: NodeId, b: NodeId): boolean {
    return this.network.connected(a, b);
  }

  transmit(from: SimulatedNode, to: NodeId, bytes: Uint8Array): void {
    const { network, faults } = this;
    network.jitter = faults.jitter;
    network.duplication = faults.duplication;
    // A quiet network keeps the order of packets.
    network.reordering = faults.jitter < 1 ? 0 : 1;
    if (to !== 0) return network.carry(from.id, to, bytes, 0);
    for (const id of this.ids) if (id !== from.id) network.carry(from.id, id, bytes, 0);
  }

  private passes(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    return !this.filter(from, to, bytes) && this.random.next() >= this.faults.loss;
  }

  trace(id: NodeId, what: string, detail: string): void {
    if (this.lines.length > 5000) this.lines.splice(0, 2500);
    this.lines.push(`${this.schedule.now.toFixed(2).padStart(12)} ${id} ${what} ${detail}`);
  }

  /** All connected live nodes are on one ring of exactly them, and synchronised. */
  stable(): boolean {
    for (const node of this.nodes.values()) {
      const peers = [...this.nodes.keys()].filter((id) => this.connected(id, node.id)).sort((a, b) => a - b);
      const { members, ring } = node;
      if (node.totem.state !== 'operational' || !node.synchronised) return false;
      if (members.length !== peers.length || members.some((id, i) => id !== peers[i])) return false;
      for (const id of peers) {
        const other = this.nodes.get(id)!.ring;
        if (other?.sequence !== ring?.sequence || other?.representative !== ring?.representative)
          return false;
      }
    }
    return true;
  }
}

export function defaults(nodes: number): Omit<TotemSettings, 'nodeId'> {
  const token = 3000 + 650 * Math.max(0, nodes - 2);
  const tokenRetransmit = Math.trunc(token / 4.2);
  return {
    token,
    tokenWarning: 0.75 * token,
    tokenRetransmit,
    hold: Math.trunc(tokenRetransmit * 0.8 - 10),
    join: 50,
    sendJoin: 0,
    consensus: Math.trunc(1.2 * token),
    merge: 200,
    failRecvConst: 2500,
    seqnoUnchangedConst: 30,
    heartbeatFailuresAllowed: 0,
    maxNetworkDelay: 50,
    windowSize: 50,
    maxMessages: 17,
    missCountConst: 5,
    cancelTokenHoldOnRetransmit: false,
    netmtu: 1500,
  };
}
