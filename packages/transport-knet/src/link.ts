import type {
  KnetLinkSettings,
  Logger,
  Member,
  PacketBatch,
  Slab,
  TotemTransportSettings,
} from '@coterie/sdk';
import { AddressBook, type Family, type ResolvedMember, Resolver, SendQueue } from '@coterie/sdk/transport';
import {
  type Counters,
  type Endpoint,
  explainOpenError,
  Inbox,
  isLinkLocal,
  type Machine,
  type OpenSocket,
  plain,
  sourcesOf,
  type UdpSocket,
} from '@coterie/udp-sockets';
import { CoterieError, type NodeId } from '@coterie/sdk';
import './errors.js';
import { endOn } from './member-end.js';
import { Segmentation } from './segmentation.js';

/** The DSCP with which libknet marks packets over IPv4 by default: IPTOS_LOWDELAY of <netinet/ip.h>. */
const LOW_DELAY = 0x10 >> 2;

/** The receive buffer, as large as libknet's. It has to hold a window of large frames from all members. */
export const BUFFER_SIZE = 8 * 1024 * 1024;

export type Interfaces = Pick<Machine, 'interfaceOf' | 'numberOf' | 'isUsable' | 'isRunning'>;

/** The node of a packet from an address outside the nodelist. No node of knet has this id, so only greetings pass. */
const UNLISTED = 0xffff_ffff;

/** The transport, as its links see it. */
export interface LinkOwner {
  readonly openSocket: OpenSocket;
  readonly interfaces: Interfaces | undefined;
  readonly counters: Counters;
  readonly log: Logger;
  /** Whether packets from addresses outside the nodelist are needed, because they may be greetings. */
  learns(): boolean;
  received(link: Link, batch: PacketBatch): void;
  /** Called when the system has refused to send a packet. */
  refused(link: Link, code: string): void;
  /** Called when members have other addresses on the link, or its socket has been opened. */
  changed(link: Link): void;
}

/** This node's end of a link: a socket at its address there, and the addresses of the members. */
export class Link {
  readonly number: number;
  family: Family = 4;
  /** The members whose address is known. Their index here is the target of a packet. */
  members: readonly ResolvedMember[] = [];
  /**
   * Why the link is down: it has no socket, its address is gone, or its interface has no carrier. Undefined if it is
   * up.
   */
  reason: string | undefined = 'not open';
  /** When the last ping left over this link, and when the last pong came from any member. */
  lastPing = -Infinity;
  lastPong = -Infinity;
  readonly segmentation: Segmentation;
  private readonly queue = new SendQueue();
  private socket: UdpSocket | undefined;
  private readonly resolver: Resolver;
  /** This node's IP address; undefined until its name is resolved. */
  private ownAddress: string | undefined;
  /** The interface that has this address, or had it last. */
  private device: string | undefined;
  /** The number of the interface to which a link-local address has tied the socket. */
  private tiedTo: number | undefined;
  private book: AddressBook | undefined;
  private listed: readonly Member[] = [];
  private opening = false;
  private closed = false;
  /** Whether a probe is being sent. If the system refuses a probe, that is a result and not an error. */
  private probing = false;
  private probeRefused = false;

  constructor(
    readonly ownId: NodeId,
    public settings: KnetLinkSettings,
    /** This node's address on the link, or a name for it. */
    readonly address: string,
    readonly port: number,
    public totem: TotemTransportSettings,
    private readonly owner: LinkOwner,
  ) {
    this.number = settings.link;
    this.segmentation = new Segmentation(this.number, () => this.socket, owner.log);
    this.resolver = new Resolver(totem.ipVersion);
  }

  /** Opens the socket. Returns the error if that fails; the caller may try again later. */
  async open(): Promise<CoterieError | undefined> {
    if (this.opening || this.socket !== undefined || this.closed) return undefined;
    this.opening = true;
    try {
      await this.bind();
      return undefined;
    } catch (error) {
      this.reason = (error as Error).message;
      return error as CoterieError;
    } finally {
      this.opening = false;
    }
  }

  get log(): Logger {
    return this.owner.log;
  }

  get isOpen(): boolean {
    return this.socket !== undefined;
  }

  /** The IP address of a node on this link; undefined while its name is not resolved. */
  addressOf(nodeId: NodeId): string | undefined {
    const address = nodeId === this.ownId ? this.ownAddress : this.book?.addressOf(nodeId);
    return address && plain(address);
  }

  /**
   * Detects that the address of an open link has disappeared or returned. The socket survives that, unless it is bound
   * to an interface that has been replaced. It is then closed, so that {@link open} creates a new one.
   */
  async checkAddress(): Promise<void> {
    const { socket, ownAddress: address } = this;
    const { interfaces, log } = this.owner;
    if (socket === undefined || address === undefined || interfaces === undefined) return;
    const running = interfaces.interfaceOf(address);
    this.device = running ?? this.device;
    // An IPv6 address is also listed while it is tentative.
    const usable =
      (running !== undefined && this.family === 4) ||
      (await interfaces.isUsable(address, this.family, this.device));
    if (this.socket !== socket) return;
    if (this.tiedTo !== undefined && (interfaces.numberOf(this.device) ?? this.tiedTo) !== this.tiedTo) {
      socket.close();
      this.socket = undefined;
      this.reason = `the interface of ${address} has been replaced`;
      return;
    }
    const before = this.reason;
    // An address can also work without a running interface, by a route over another one.
    const silent = this.lastPing - this.lastPong > this.settings.pingTimeout;
    if (!usable) this.reason = `${address} is not on this machine, or its interface is down`;
    else if (silent && interfaces.isRunning?.(address) === false)
      this.reason = `the interface of ${address} is down or has no carrier`;
    else this.reason = undefined;
    if (this.reason === before) return;
    if (this.reason === undefined) log.info(`Link ${this.number} is open at ${address} again`);
    else log.warn(`Link ${this.number} is down: ${this.reason}`);
  }

  /** The size in bytes of the receive buffer that the system has granted. */
  get buffer(): number {
    return this.socket?.buffers.receive ?? 0;
  }

  /** Sets the other members. Members without an address on this link are left out. */
  setMembers(members: readonly Member[]): void {
    this.listed = members.flatMap((member) => {
      const end = endOn(member, this.number);
      const { nodeId, connected = false } = member;
      return end ? [{ nodeId, address: end.address, port: end.port, connected }] : [];
    });
    this.book?.set(this.listed);
  }

  /** Tries again to resolve the names that had no address. */
  retryNames(): void {
    this.book?.retry();
  }

  /** Gives the socket the addresses of the members. */
  applyMembers(): void {
    const { socket, book } = this;
    if (socket === undefined || book === undefined) return;
    this.members = book.resolved();
    this.segmentation.setMembers(this.members);
    this.applyPeers();
    const unlisted = this.owner.learns() ? UNLISTED : undefined;
    socket.setSources(this.totem.blockUnlistedIps ? sourcesOf(this.members) : undefined, unlisted);
  }

  /** Calls `send` while target 0 is this endpoint, which need not be a member's. */
  sendTo({ address, port }: Endpoint, send: () => void): void {
    this.socket?.setPeers([{ address, port }]);
    this.probe(send);
    this.applyPeers();
  }

  /** Sets what all members get over this link if the process dies. Returns why they will not, if that is so. */
  setGoodbye(datagrams: readonly Uint8Array[] | undefined): string | undefined {
    const delay = this.totem.goodbyeDelay ?? 0;
    return this.socket?.setGoodbye?.(datagrams && { datagrams, peers: this.endpoints, delay });
  }

  /** The last address outside the nodelist that has sent packets, if any. */
  stranger(): string | undefined {
    return this.socket?.stranger();
  }

  /** Queues a packet until {@link send}. */
  push(target: number, slab: Slab, offset: number, length: number): void {
    if (this.queue.full) this.send();
    const { count, targets } = this.queue;
    if (count > 0 && targets[count - 1] === target && !this.probing) this.segmentation.uses++;
    this.queue.push(target, slab, offset, length);
  }

  send(): void {
    if (this.queue.count === 0) return;
    if (this.socket === undefined) this.owner.counters.add('tx_dropped.link_down', this.queue.count);
    else this.socket.send(this.queue);
    this.queue.clear();
  }

  /** Calls `send` for one packet that may be too long. Returns false if the system refuses it for that reason. */
  probe(send: () => void): boolean {
    const { counters } = this.owner;
    const before = counters.get('tx_dropped.too_long');
    this.probing = true;
    this.probeRefused = false;
    send();
    this.probing = false;
    // A refused probe does not count as a lost packet.
    counters.add('tx_dropped.too_long', before - counters.get('tx_dropped.too_long'));
    return !this.probeRefused;
  }

  close(): void {
    this.closed = true;
    this.reason = 'closed';
    this.queue.clear();
    this.book?.clear();
    this.socket?.close();
    this.socket = undefined;
  }

  private get endpoints(): Endpoint[] {
    return this.members.map(({ address, port }) => ({ address, port: port || this.settings.port }));
  }

  private applyPeers(): void {
    this.socket?.setPeers(this.endpoints);
  }

  private async bind(): Promise<void> {
    const { owner, port } = this;
    const own = await this.findOwn();
    if (this.closed) return;
    let socket: UdpSocket;
    try {
      socket = await owner.openSocket({
        bind: { address: own.address, port },
        share: false,
        broadcast: false,
        multicast: undefined,
        counters: owner.counters,
        queue: this.queue,
        inbox: new Inbox((batch) => owner.received(this, batch)),
        refused: (code) => this.onRefused(code),
        dontFragment: true,
        dscp: this.totem.ipDscp || (own.family === 4 ? LOW_DELAY : undefined),
        buffer: BUFFER_SIZE,
        goodbyeDelay: this.totem.goodbyeDelay,
      });
    } catch (error) {
      throw explainOpenError(error, own.address, port);
    }
    if (this.closed) return socket.close();
    this.socket = socket;
    this.reason = undefined;
    this.device = owner.interfaces?.interfaceOf(own.address);
    this.tiedTo = isLinkLocal(own.address) ? owner.interfaces?.numberOf(this.device) : undefined;
    owner.changed(this);
  }

  /** Resolves this node's name. Its family is that of the link, so the other names can be resolved from then on. */
  private async findOwn(): Promise<{ address: string; family: Family }> {
    const own = await this.resolver.own(this.address).catch((cause: Error) => {
      throw new CoterieError(
        'COTERIE_E_KNET_ADDRESS',
        `ring${this.number}_addr "${this.address}" of this node (${this.ownId}) does not resolve to an address for ip_version ${this.totem.ipVersion} (${cause.message})`,
        { cause },
      );
    });
    this.ownAddress = own.address;
    if (this.closed || (this.book !== undefined && this.family === own.family)) return own;
    const { owner } = this;
    this.family = own.family;
    this.book?.clear();
    this.book = new AddressBook(own.family, this.resolver.resolve, owner.log, () => owner.changed(this));
    this.book.set(this.listed);
    return own;
  }

  private onRefused(code: string): void {
    if (this.probing) this.probeRefused ||= code === 'EMSGSIZE';
    else this.owner.refused(this, code);
  }
}
