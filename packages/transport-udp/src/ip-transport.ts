import { isIP } from 'node:net';
import {
  type Clock,
  type CoterieError,
  type LinkStatus,
  type Logger,
  type NodeId,
  type Slab,
  type Timer,
  type Timers,
  type Transport,
  type TransportContext,
  type TransportEvents,
} from '@coterie/sdk';
import {
  AddressBook,
  Complaints,
  EVERY_PEER,
  type OwnEnd,
  ownEnd,
  QueuedTransport,
  Resolver,
} from '@coterie/sdk/transport';
import {
  BUFFER_SIZE,
  Counters,
  type Endpoint,
  explainOpenError,
  Inbox,
  isLinkLocal,
  type Machine,
  plain,
  type SocketOptions,
  sourcesOf,
  UnlistedSenders,
  warnOfSmallBuffers,
  type UdpSocket,
} from '@coterie/udp-sockets';
import { Fallback, Mode } from './fallback.js';
import { FRAGMENT_SIZE, Fragmenter, Reassembler } from './fragments.js';

/** The minimum interval between two checks of the interface after a failed send. */
const RECHECK_INTERVAL_MS = 100;
/** With less than half of the requested buffer, a busy machine may lose packets when all members send a full window. */
const SMALL_BUFFER = BUFFER_SIZE / 2;
/** The size in bytes of the headers of IPv6 and UDP, which `netmtu` does not count. */
const IP_AND_UDP = 48;

/** The options in which the sockets differ. */
export type OwnOptions = Pick<SocketOptions, 'bind' | 'share' | 'broadcast' | 'multicast' | 'inbox'>;

/** The settings with which the sockets are opened. */
export interface Site extends OwnEnd {
  readonly totem: TransportContext['totem'];
  readonly machine: Machine;
  /** @throws CoterieError that explains why the socket cannot be opened */
  open(options: OwnOptions): Promise<UdpSocket>;
  /** Creates an inbox for a socket that receives. */
  inbox(): Inbox;
}

export interface Sockets {
  readonly sender: UdpSocket;
  readonly receivers: readonly UdpSocket[];
  /** The endpoint for broadcasts; undefined if each member gets its own copy. */
  readonly group: Endpoint | undefined;
  /** The socket whose messages a token on another socket can overtake. */
  readonly drained: UdpSocket | undefined;
}

/** The common part of unicast and multicast, which open different sockets. */
export abstract class IpTransport extends QueuedTransport<Counters> implements Transport {
  private readonly checkTimer: Timer;
  private readonly complaints: Complaints;
  private readonly resolver: Resolver;
  /** Whether the sockets have never been open. Once they have, this node's address stays the same. */
  private waiting = true;
  private site: Site | undefined;
  private book: AddressBook | undefined;
  private sockets: Sockets | undefined;
  /** The interface that has this node's address, or had it last. */
  private device: string | undefined;
  private noCarrier = false;
  /** The number of that interface when the sockets were opened, if known. */
  private joinedOn: number | undefined;
  private targets = new Map<NodeId, number>();
  private everybody = EVERY_PEER;
  private downReason: string | undefined = 'not open';
  private checking = false;
  private lastCheck = -Infinity;
  private readonly unlistedSenders = new UnlistedSenders();
  /** The settings since the last reload. Those of {@link Site} are from the start. */
  private settings: TransportContext['totem'];
  private fallback: Fallback | undefined;
  private fragmenter: Fragmenter | undefined;
  private readonly reassembler = new Reassembler(
    (node) => this.targets.has(node),
    (batch) => this.received(batch),
    () => this.tally.add('rx_dropped.fragment'),
    () => this.fallback?.fragmentsReceived(),
  );
  /** The MTU of {@link device} at the last check. */
  private mtu: number | undefined;
  private goodbye: Uint8Array | undefined;
  /** The endpoints that a broadcast goes to. */
  private audience: readonly Endpoint[] = [];

  constructor(
    context: TransportContext,
    log: Logger,
    timers: Timers,
    private readonly clock: Clock,
    private readonly openSockets: (site: Site) => Promise<Sockets>,
    private readonly machine: Machine,
  ) {
    super(context, log, new Counters(), (run) => machine.soon(run));
    this.settings = context.totem;
    this.resolver = new Resolver(context.totem.ipVersion);
    this.complaints = new Complaints(log, clock);
    this.checkTimer = timers.timer(() => void this.checkLink());
  }

  async open(events: TransportEvents): Promise<void> {
    this.events = events;
    try {
      await this.attach();
    } catch (error) {
      if (!this.mayPass(error as CoterieError)) throw error;
      this.keepWaiting(error as CoterieError);
    }
    if (!this.closed) this.checkTimer.start(this.settings.downcheck);
  }

  broadcast(slab: Slab, offset: number, length: number): void {
    this.fallback?.broadcast(slab.bytes, offset, length);
    this.enqueue(this.everybody, slab, offset, length);
    // The whole packet is sent too, because corosync nodes ignore the fragments.
    if (this.fallback?.mode === Mode.fragments) this.fragmenter!.cut(slab.bytes, offset, length);
  }

  unicast(member: NodeId, slab: Slab, offset: number, length: number): boolean {
    this.fallback?.unicast(slab.bytes, offset, length);
    if (member === this.context.nodeId) {
      this.toSelf(slab, offset, length);
      return true;
    }
    const target = this.targets.get(member);
    if (target === undefined) return false;
    this.enqueue(target, slab, offset, length);
    return true;
  }

  flush(): void {
    this.self.flush();
    this.sendQueue();
  }

  drain(): void {
    this.sockets?.drained?.drain();
  }

  prepareGoodbye(packet: Uint8Array | undefined): void {
    this.goodbye = packet;
    this.applyGoodbye();
  }

  reconfigure({ totem }: TransportContext): void {
    const { downcheck } = this.settings;
    this.settings = totem;
    this.applyMembers();
    if (totem.downcheck !== downcheck && this.checkTimer.running) this.checkTimer.start(totem.downcheck);
  }

  links(): readonly LinkStatus[] {
    const address = this.site?.address ?? this.listedAddress;
    const reason =
      this.downReason ?? (this.noCarrier ? `the interface of ${address} has no carrier` : undefined);
    return [{ link: 0, address, up: reason === undefined, reason }];
  }

  addressOf(node: NodeId): string | undefined {
    const address = node === this.context.nodeId ? this.site?.address : this.book?.addressOf(node);
    return address && plain(address);
  }

  async close(): Promise<void> {
    this.closed = true;
    this.checkTimer.stop();
    this.queue.clear();
    this.self.clear();
    this.book?.clear();
    this.bringDown('closed');
  }

  protected membersChanged(): void {
    this.book?.set(this.others);
  }

  protected transmit(): boolean {
    this.sockets?.sender.send(this.queue);
    return this.sockets !== undefined;
  }

  private get listedAddress(): string {
    const { members, nodeId } = this.context;
    return members.find((member) => member.nodeId === nodeId)?.address ?? '';
  }

  /** Resolves this node's name, and opens the sockets for the first time. */
  private async attach(): Promise<void> {
    const own = await ownEnd(this.context, 'COTERIE_E_UDP_RESOLVE', this.resolver);
    if (this.closed) return;
    const isNewFamily = this.site?.family !== own.family;
    this.site = {
      ...own,
      totem: this.context.totem,
      machine: this.machine,
      open: (options) => this.openSocket(options),
      inbox: () => new Inbox((batch) => this.reassembler.receive(batch)),
    };
    if (isNewFamily) {
      this.prepareFallback(FRAGMENT_SIZE[own.family]);
      this.book?.clear();
      this.book = new AddressBook(own.family, this.resolver.resolve, this.log, () => this.applyMembers());
      this.book.set(this.others);
    }
    await this.bringUp(this.site);
    this.waiting = false;
    this.applyMembers();
    const buffers = this.sockets?.receivers.map((receiver) => receiver.buffers.receive) ?? [];
    warnOfSmallBuffers(this.log, buffers, BUFFER_SIZE, SMALL_BUFFER);
  }

  private async openSocket(options: OwnOptions): Promise<UdpSocket> {
    const { machine, tally: counters, queue } = this;
    const { ipDscp: dscp, goodbyeDelay } = this.context.totem;
    const refused = (code: string): void => this.onRefused(code);
    try {
      return await machine.open({ ...options, dscp, goodbyeDelay, counters, queue, refused });
    } catch (error) {
      throw explainOpenError(error, options.bind.address, options.bind.port);
    }
  }

  /** During boot, the address and the name of this node may come later than the daemon. */
  private mayPass({ code }: CoterieError): boolean {
    return (
      code === 'COTERIE_E_UDP_ADDRESS' || (code === 'COTERIE_E_UDP_RESOLVE' && isIP(this.listedAddress) === 0)
    );
  }

  private keepWaiting({ code, message }: CoterieError): void {
    if (this.closed) return;
    this.downReason = message;
    this.complaints.warn(`${message}: this node is isolated until the link can be opened`, code);
  }

  private async attachLate(): Promise<void> {
    try {
      await this.attach();
    } catch (error) {
      return this.keepWaiting(error as CoterieError);
    }
    if (this.closed) return;
    this.log.info(`Link 0 is open at ${this.site!.address}`);
    this.events!.linkChanged(true);
  }

  private prepareFallback(fragmentSize: number): void {
    this.fallback = new Fallback(fragmentSize, this.log, this.clock, () => this.applyMode());
    this.fragmenter = new Fragmenter(this.context.nodeId, fragmentSize, (slab, offset, length) => {
      this.tally.add('tx_fragments');
      this.enqueue(this.everybody, slab, offset, length);
    });
  }

  private applyMode(): void {
    this.sockets?.sender.setSegmentation?.(this.fallback?.mode === Mode.segmented);
  }

  /**
   * Follows the MTU of the interface. IP fragments this node's own packets to fit it, but the other nodes do not know
   * it.
   */
  private checkMtu(): void {
    const mtu = this.machine.mtuOf?.(this.device);
    if (mtu === undefined || mtu === this.mtu) return;
    this.mtu = mtu;
    this.applyMode();
    const { netmtu } = this.settings;
    if (mtu >= netmtu) return;
    this.log.warn(
      `The MTU of ${this.device} is ${mtu}, but totem.netmtu is ${netmtu}: long packets from nodes with a larger MTU are lost. ` +
        `Raise the MTU, or write "netmtu: ${mtu - IP_AND_UDP}" into the section totem on every node`,
    );
  }

  /** Handles a packet that the kernel has refused. The interface may be gone. */
  private onRefused(code: string): void {
    const hint = code === 'EPERM' ? ' (a firewall on this machine?)' : '';
    this.complaints.warn(`The kernel refuses to send packets: ${code}${hint}`, 'refused');
    if (this.clock.now() - this.lastCheck >= RECHECK_INTERVAL_MS) void this.checkLink();
  }

  /** Gives the sockets the current addresses of the members. */
  private applyMembers(): void {
    const { sockets, site, book } = this;
    if (!sockets || !site || !book) return;
    const members = book.resolved();
    const first = sockets.group ? 1 : 0;
    this.everybody = sockets.group ? 0 : EVERY_PEER;
    // The targets in the queue refer to the old list of members, so the queue is sent first.
    this.sendQueue();
    this.targets = new Map(members.map((member, index) => [member.nodeId, first + index]));
    const peers = members.map((member) => ({
      address: member.address,
      port: member.port || site.totem.interface.mcastport,
    }));
    sockets.sender.setPeers(sockets.group ? [sockets.group, ...peers] : peers);
    this.audience = sockets.group ? [sockets.group] : peers;
    this.applyGoodbye();
    const own = { nodeId: this.context.nodeId, address: site.address };
    const listed = this.settings.blockUnlistedIps ? sourcesOf([own, ...members]) : undefined;
    for (const receiver of sockets.receivers) receiver.setSources(listed);
    if (sockets.group)
      sockets.sender.setLoopback(members.some(({ address }) => this.machine.isLocal(address)));
  }

  private applyGoodbye(): void {
    const { goodbye, audience: peers, settings } = this;
    const delay = settings.goodbyeDelay ?? 0;
    const failure = this.sockets?.sender.setGoodbye?.(goodbye && { datagrams: [goodbye], peers, delay });
    if (failure !== undefined) this.complaints.warn(failure, 'goodbye');
  }

  private async bringUp(site: Site): Promise<void> {
    const sockets = await this.openSockets(site);
    this.sockets = sockets;
    this.device = this.machine.interfaceOf(site.address) ?? this.device;
    this.joinedOn = this.machine.numberOf(this.device);
    this.downReason = undefined;
    this.applyMode();
    this.checkMtu();
    if (this.closed) this.bringDown('closed');
  }

  private bringDown(reason: string): void {
    this.downReason = reason;
    const sockets = this.sockets;
    this.sockets = undefined;
    if (!sockets) return;
    for (const socket of new Set([sockets.sender, ...sockets.receivers])) socket.close();
  }

  private async checkLink(): Promise<void> {
    if (this.checking || this.closed) return;
    this.checking = true;
    this.lastCheck = this.clock.now();
    await (this.waiting ? this.attachLate() : this.followAddress(this.site!));
    this.checking = false;
    if (this.closed) return;
    this.book?.retry();
    this.checkMtu();
    this.unlistedSenders.report(
      this.complaints,
      this.tally.get('rx_dropped.unlisted'),
      this.sockets?.receivers ?? [],
    );
    this.checkTimer.start(this.settings.downcheck);
  }

  /**
   * This node's address may disappear and return. The node keeps its identity meanwhile: it sends only to itself, and
   * never takes another address.
   */
  private async followAddress(site: Site): Promise<void> {
    this.device = this.machine.interfaceOf(site.address) ?? this.device;
    const usable = await this.machine.isUsable(site.address, site.family, this.device);
    if (this.closed) return;
    if (this.sockets && (!usable || this.isDeaf(site))) {
      this.log.error(`The address ${site.address} is gone: this node is isolated until it is back`);
      this.bringDown(`${site.address} is not on this machine, or its interface is down`);
      this.events!.linkChanged(false);
    }
    if (usable) this.followCarrier(site);
    if (usable && !this.sockets) await this.returnTo(site);
  }

  /** This only logs, because the sockets survive the loss of the carrier. */
  private followCarrier({ address }: Site): void {
    // An address that no interface ever had may still work, through a local route.
    const lost = this.device !== undefined && this.machine.isRunning?.(address) === false;
    if (lost === this.noCarrier) return;
    this.noCarrier = lost;
    if (lost) this.log.warn(`The interface of ${address} has no carrier`);
    else this.log.info(`The interface of ${address} has a carrier again`);
  }

  /**
   * Whether the sockets no longer get packets. A group or a link-local address ties a socket to an interface, so this
   * happens when the interface has been replaced, or the address has moved to another one, since the last check.
   */
  private isDeaf({ address }: Site): boolean {
    const number = this.machine.numberOf(this.device);
    // The interface is not found until it runs. The sockets may have been opened before that.
    this.joinedOn ??= number;
    const isTied = this.sockets?.group !== undefined || isLinkLocal(address);
    return isTied && number !== undefined && number !== this.joinedOn;
  }

  private async returnTo(site: Site): Promise<void> {
    try {
      await this.bringUp(site);
    } catch (error) {
      this.downReason = (error as Error).message;
      this.complaints.warn(`The sockets could not be opened again: ${this.downReason}`, 'return');
      return;
    }
    if (this.closed) return;
    this.log.info(`The address ${site.address} is back`);
    this.applyMembers();
    this.events!.linkChanged(true);
  }
}
