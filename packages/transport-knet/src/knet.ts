import {
  type Clock,
  type DatabaseValue,
  type KeyChange,
  type KnetSettings,
  type LinkStatus,
  type Logger,
  type Member,
  type NodeId,
  type PacketBatch,
  type Slab,
  type Timer,
  type Timers,
  type Transport,
  type TransportContext,
  type TransportEvents,
} from '@coterie/sdk';
import { Complaints, EVERY_PEER, SelfDelivery, SendQueue } from '@coterie/sdk/transport';
import { Counters, type OpenSocket, UnlistedSenders, warnOfSmallBuffers } from '@coterie/udp-sockets';
import { Arrivals } from './arrivals.js';
import { Compression } from './compression.js';
import { Drops } from './drops.js';
import { FrameMemory } from './frame-memory.js';
import { sealGoodbye } from './goodbye.js';
import { Greeter } from './greeter.js';
import { decodeGreeting } from './greeting.js';
import { Introductions, ROUND_MS } from './introductions.js';
import { Keys, type OpenSealer } from './keys.js';
import { BUFFER_SIZE, type Interfaces, type Link } from './link.js';
import { LinkTable } from './link-table.js';
import { Outbox } from './outbox.js';
import { OutgoingFrames } from './outgoing-frames.js';
import { clusterTag, MAX_FRAME_BYTES, PacketKind } from './packet.js';
import type { Path } from './path.js';
import { Peers } from './peers.js';
import { Reception } from './reception.js';
import { settingsOf } from './settings.js';
import { Signals } from './signals.js';
import { KnetStatistics } from './statistics.js';
import { statusOf, sharesAddress } from './status.js';
import { Traffic } from './traffic.js';

/** If a timer is this late, this process was paused, and missing answers are not the fault of the links. */
const MIN_PAUSE_MS = 20;
/** The maximum interval between two checks of the paths. */
const MAX_CHECK_INTERVAL_MS = 1000;
/** With a smaller receive buffer, a busy machine may lose packets when all members send a full window. */
const SMALL_BUFFER = BUFFER_SIZE / 8;

/** The network of a node: real sockets, or a simulated network. */
export interface KnetParts {
  /** Opens the socket of a link, at this node's address and port there. */
  readonly openSocket: OpenSocket;
  readonly openSealer: OpenSealer;
  /** Without this, an open link counts as usable. */
  readonly interfaces?: Interfaces;
  /** Runs a function in the next turn of the event loop. A simulation has its own. */
  readonly soon?: (run: () => void) => void;
}

/** The protocol of kronosnet, over any kind of sockets. */
export class Knet implements Transport {
  readonly keyChange: KeyChange;
  private readonly tally = new Counters();
  private readonly drops = new Drops();
  private readonly compression: Compression;
  private readonly keys: Keys;
  private readonly outbox: Outbox;
  private readonly frames: OutgoingFrames;
  private readonly arrivals = new Arrivals((batch) => this.deliver(batch));
  private readonly reception: Reception;
  private readonly peers: Peers;
  private readonly table: LinkTable;
  /** The frames that the next {@link flush} sends. */
  private readonly queue = new SendQueue();
  private readonly self: SelfDelivery;
  private ownTraffic = new Traffic();
  private readonly complaints: Complaints;
  private readonly beatTimer: Timer;
  private nextBeat = Infinity;
  private readonly checkTimer: Timer;
  /** Undefined if only the nodelist defines the members. */
  private readonly introductions: Introductions | undefined;
  private readonly greetTimer: Timer | undefined;
  private settings: KnetSettings;
  private lastCheck = 0;
  private readonly unlistedSenders = new UnlistedSenders();
  private events: TransportEvents | undefined;
  private goodbye: Uint8Array | undefined;
  private closed = false;

  constructor(
    private context: TransportContext,
    private readonly log: Logger,
    timers: Timers,
    private readonly clock: Clock,
    { openSocket, openSealer, interfaces, soon }: KnetParts,
  ) {
    const { drops, arrivals } = this;
    const ownId = context.nodeId;
    const reroute = (): void => this.peers.reroute();
    const keys = new Keys(openSealer, clock, () => {
      reroute();
      this.renewGoodbye();
    });
    const compression = new Compression(clock);
    const outbox = new Outbox(keys);
    const frames = new OutgoingFrames(ownId, outbox, compression, () => this.sendNumber());
    this.settings = settingsOf(context.totem);
    const cluster = clusterTag(context.totem.clusterName);
    const tag = this.settings.comparesClusterNames ? cluster : undefined;
    const signals = new Signals(ownId, outbox, keys, frames, tag);
    this.peers = new Peers(
      { ownId, arrivals, memory: new FrameMemory(), compression, drops },
      {
        signals,
        settings: () => this.settings,
        changed: reroute,
        wentUpOrDown: (path) => this.wentUpOrDown(path),
      },
    );
    this.reception = new Reception(this.peers, keys, signals, drops, (link, packet) =>
      this.greeted(link, packet),
    );
    this.table = new LinkTable(
      {
        openSocket,
        interfaces,
        log,
        counters: this.tally,
        learns: () => this.introductions !== undefined,
        received: (link, batch) => this.received(link, batch),
        refused: (link, code) => this.refused(link, code),
        changed: (link) => this.updateTargets(link),
      },
      log,
    );
    this.self = new SelfDelivery((batch) => this.deliver(batch), soon);
    this.keyChange = keys;
    this.keys = keys;
    this.compression = compression;
    this.outbox = outbox;
    this.frames = frames;
    this.complaints = new Complaints(log, clock);
    this.beatTimer = timers.timer(() => this.wake());
    this.checkTimer = timers.timer(() => this.check());
    if (this.settings.learnsMembers) {
      const greeter = new Greeter(
        ownId,
        () => this.firstLink,
        this.peers,
        outbox,
        () => this.arrange(),
      );
      this.introductions = new Introductions(ownId, cluster, greeter, log, clock);
      this.greetTimer = timers.timer(() => this.greet());
    }
  }

  async open(events: TransportEvents): Promise<void> {
    this.events = events;
    this.keys.start(this.settings, this.context.key, this.context.secondaryKey);
    this.arrange();
    try {
      await this.table.open();
    } catch (error) {
      await this.close();
      throw error;
    }
    if (this.closed) return;
    const buffers = [...this.table.links.values()].filter((link) => link.isOpen).map((link) => link.buffer);
    warnOfSmallBuffers(this.log, buffers, BUFFER_SIZE, SMALL_BUFFER);
    this.greetTimer?.start(0);
    this.checkTimer.start(this.context.totem.downcheck);
  }

  broadcast(slab: Slab, offset: number, length: number): void {
    this.enqueue(EVERY_PEER, slab, offset, length);
  }

  unicast(member: NodeId, slab: Slab, offset: number, length: number): boolean {
    if (this.closed) return false;
    if (member === this.context.nodeId) {
      if (this.self.push(slab, offset, length)) this.ownTraffic.sent.add(PacketKind.data, 1, length);
      else this.tally.add('tx_dropped.full');
      return true;
    }
    if (this.peers.get(member) === undefined) return false;
    this.enqueue(member, slab, offset, length);
    return true;
  }

  flush(): void {
    this.self.flush();
    this.sendQueue();
  }

  drain(): void {
    // Frames are sent in the order of the calls, tokens and messages alike.
  }

  prepareGoodbye(packet: Uint8Array | undefined): void {
    this.goodbye = packet;
    this.renewGoodbye();
  }

  setMembers(members: readonly Member[]): void {
    if (this.closed) return;
    this.context = { ...this.context, members };
    if (this.events !== undefined) this.arrange();
  }

  reconfigure(context: TransportContext): void {
    if (this.closed) return;
    const { mtu } = this.settings;
    this.context = context;
    this.settings = settingsOf(context.totem);
    // A reload can come while engines start. A socket must not be open before there are keys, and a ring to deliver to.
    if (this.events === undefined) return;
    try {
      this.keys.learn(this.settings, context.key);
    } catch (error) {
      this.log.error(`Keeping the current key and algorithms: ${(error as Error).message}`);
    }
    this.arrange();
    this.renewGoodbye();
    const now = this.clock.now();
    if (this.settings.mtu !== mtu) for (const path of this.peers.paths()) path.resize(now);
    void this.table.retry();
    this.beat();
  }

  links(): readonly LinkStatus[] {
    const now = this.clock.now();
    return Array.from(this.table.links.values(), (link) => statusOf(link, this.peers, now));
  }

  addressOf(node: NodeId, link: number): string | undefined {
    return this.table.links.get(link)?.addressOf(node);
  }

  counters(): ReadonlyMap<string, number> {
    return new Map([...this.tally.snapshot(), ...this.drops.snapshot()]);
  }

  statistics(): ReadonlyMap<string, DatabaseValue> {
    const statistics = new KnetStatistics();
    statistics.addOwn(this.context.nodeId, this.ownTraffic);
    for (const path of this.peers.paths()) statistics.addPath(path);
    statistics.addHandle(this.compression, this.keys);
    return statistics.values;
  }

  clearStatistics(): void {
    this.ownTraffic = new Traffic();
    for (const path of this.peers.paths()) path.clearStatistics();
    this.compression.clear();
    this.keys.clearStatistics();
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.beatTimer.stop();
    this.checkTimer.stop();
    this.greetTimer?.stop();
    this.queue.clear();
    this.self.clear();
    this.table.close();
    this.keys.wipe();
  }

  /** Updates links and members from the context. */
  private arrange(): void {
    const { context, settings, table } = this;
    const listed = context.members.filter(({ nodeId }) => nodeId !== context.nodeId);
    table.arrange(context, settings);
    const others = this.introductions?.apply(listed, this.firstLink?.number ?? 0) ?? listed;
    this.peers.set(others, table.links);
    for (const link of table.links.values()) link.setMembers(others);
  }

  private get firstLink(): Link | undefined {
    return this.table.links.values().next().value;
  }

  private greet(): void {
    if (this.keys.sealed) this.introductions!.round();
    this.greetTimer!.start(ROUND_MS);
  }

  private greeted(link: Link, packet: Uint8Array): boolean {
    if (this.introductions === undefined || !this.keys.sealed || link !== this.firstLink) return false;
    const greeting = decodeGreeting(packet, link.family);
    if (greeting === undefined) return false;
    // The packets in the outbox refer to the members by index, which may change now.
    this.outbox.flush();
    this.introductions.received(greeting);
    return true;
  }

  /** Updates the routes, because members of a link have other addresses or its socket has been opened. */
  private updateTargets(link: Link): void {
    link.applyMembers();
    this.peers.updateTargets(link);
    this.renewGoodbye();
    this.beatSoon();
  }

  /**
   * The goodbye depends on the key and on the addresses. It goes over all links, because any of them may be down by
   * then.
   */
  private renewGoodbye(): void {
    if (this.closed) return;
    const datagrams = this.goodbye && sealGoodbye(this.context.nodeId, this.goodbye, this.keys);
    for (const link of this.table.links.values()) {
      const failure = link.setGoodbye(datagrams);
      if (failure !== undefined) this.complaints.warn(failure, 'goodbye');
    }
  }

  private enqueue(target: number, slab: Slab, offset: number, length: number): void {
    if (this.closed) return;
    if (length > MAX_FRAME_BYTES) return this.tally.add('tx_dropped.too_long');
    if (this.queue.full) this.sendQueue();
    this.queue.push(target, slab, offset, length);
  }

  private sendQueue(): void {
    const { queue, peers, frames, outbox } = this;
    if (queue.count === 0) return;
    const { compression } = this.settings;
    for (let i = 0; i < queue.count; i++) {
      const { bytes } = queue.slabs[queue.buffers[i]!]!;
      const toAll = queue.targets[i] === EVERY_PEER;
      const target = toAll ? 0 : queue.targets[i]!;
      const route = toAll ? peers.toAll(frames.number) : peers.to(target, frames.number);
      if (route === undefined) this.tally.add('tx_dropped.unreachable');
      else frames.send(route, target, bytes, queue.offsets[i]!, queue.lengths[i]!, compression);
    }
    queue.clear();
    outbox.flush();
  }

  private received(link: Link, batch: PacketBatch): void {
    if (this.closed) return;
    const signalled = this.reception.take(link, batch, this.clock.now());
    // Answers leave before the ring handles its packets, because other members measure the link by them.
    this.outbox.flush();
    if (signalled) this.beat();
    this.arrivals.deliver();
  }

  private deliver(batch: PacketBatch): void {
    if (!this.closed) this.events!.received(batch);
  }

  /** Runs when the next check of the paths is due. */
  private wake(): void {
    const late = this.clock.now() - this.nextBeat;
    if (late > MIN_PAUSE_MS) for (const path of this.peers.paths()) path.excusePause(late);
    this.beat();
  }

  /** Checks all paths, and sets the timer for the next check. */
  private beat(): void {
    const now = this.clock.now();
    let next = now + MAX_CHECK_INTERVAL_MS;
    for (const path of this.peers.paths()) next = Math.min(next, path.beat(now));
    this.outbox.flush();
    this.nextBeat = next;
    this.beatTimer.start(Math.max(0, next - now));
  }

  private beatSoon(): void {
    if (this.closed) return;
    this.nextBeat = this.clock.now();
    this.beatTimer.start(0);
  }

  /** Sends a ping to all members, only to announce the number of the newest frame. */
  private sendNumber(): void {
    const now = this.clock.now();
    for (const path of this.peers.paths()) if (path.target >= 0) path.ping(now, false);
  }

  private wentUpOrDown(path: Path): void {
    const { nodeId, link, up } = path;
    this.log.info(`Link ${link.number} to node ${nodeId} is ${up ? 'up' : 'down'}`);
    const peer = this.peers.get(nodeId);
    if (!up && !peer?.isUp) peer?.frames.forget();
  }

  /** Logs that the system has refused to send a packet. */
  private refused(link: Link, code: string): void {
    if (code === 'EMSGSIZE') {
      for (const path of this.peers.paths()) if (path.link === link) path.doubtMtu();
      this.beatSoon();
      return;
    }
    const hint = code === 'EPERM' ? ' (a firewall on this machine?)' : '';
    this.complaints.warn(
      `The kernel refuses to send packets on link ${link.number}: ${code}${hint}`,
      `refused ${link.number}`,
    );
  }

  /** Periodically opens closed links, and logs problems. */
  private check(): void {
    for (const link of this.table.links.values()) link.retryNames();
    void this.table.retry();
    this.unlistedSenders.report(
      this.complaints,
      this.tally.get('rx_dropped.unlisted'),
      this.table.links.values(),
    );
    this.reportOtherKeys();
    this.reportOtherClusters();
    this.lastCheck = this.clock.now();
    this.checkTimer.start(this.context.totem.downcheck);
  }

  private reportOtherClusters(): void {
    const { clusterName } = this.context.totem;
    for (const nodeId of this.reception.foreigners)
      this.complaints.warn(
        `Node ${nodeId} is ignored: its cluster name is not ${JSON.stringify(clusterName)}`,
        `cluster of ${nodeId}`,
      );
    this.reception.foreigners.clear();
  }

  private reportOtherKeys(): void {
    for (const path of this.peers.paths()) {
      const { up, lastUnopened, nodeId } = path;
      if (up || lastUnopened < this.lastCheck) continue;
      const sender = sharesAddress(path)
        ? `node ${nodeId}, or from another node at its address`
        : `node ${nodeId}`;
      this.complaints.warn(
        `Decryption failed for packets from ${sender}: its key, crypto_cipher or crypto_hash differs`,
        `key of ${nodeId}`,
      );
    }
  }
}
