import {
  Clock,
  CoterieError,
  inject,
  type LinkStatus,
  Logger,
  type NodeId,
  type Slab,
  type Timer,
  Timers,
  type Transport,
  TransportContext,
  type TransportEvents,
} from '@coterie/sdk';
import {
  AddressBook,
  automaticGroup,
  Complaints,
  type Family,
  isGroup,
  ownEnd,
  QueuedTransport,
  Resolver,
} from '@coterie/sdk/transport';
import type { Failure } from './addon.js';
import { Counters } from './counters.js';
import { Link } from './link.js';
import { type Held, Paths } from './paths.js';
import { portMtu } from './port-mtu.js';

/** The target number of the group. */
const GROUP = 0;
const UNRESOLVED = 'COTERIE_E_IB_RESOLVE';
/** During boot, the address and the name of this node may come later than the daemon. */
const TEMPORARY: readonly string[] = ['COTERIE_E_IB_ADDRESS', UNRESOLVED];

interface Site {
  readonly address: string;
  readonly link: Link;
  readonly paths: Paths;
  readonly book: AddressBook;
}

/**
 * `totem.transport: iba`, for InfiniBand and RoCE. Packets for all members go to a multicast group of the network, and
 * packets for one member to its queue pair. All failures of the device are handled in the same way: the link is closed
 * and opened again.
 */
export class IbTransport extends QueuedTransport<Counters> implements Transport {
  private readonly checkTimer: Timer;
  private readonly complaints: Complaints;
  private readonly resolver: Resolver;
  private site: Site | undefined;
  private downReason: string | undefined = 'not open';

  constructor(
    @inject(TransportContext) context: TransportContext,
    @inject(Logger) log: Logger,
    @inject(Timers) private readonly timers: Timers,
    @inject(Clock) clock: Clock,
  ) {
    super(context, log, new Counters());
    this.resolver = new Resolver(context.totem.ipVersion);
    this.complaints = new Complaints(log, clock);
    this.checkTimer = timers.timer(() => void this.check());
  }

  static async largestDatagram(context: TransportContext): Promise<number> {
    const { address, port } = await ownEnd(context, UNRESOLVED);
    return portMtu(address, port, context.nodeId);
  }

  async open(events: TransportEvents): Promise<void> {
    this.events = events;
    const site = await this.prepare().catch((error: CoterieError) => {
      if (!TEMPORARY.includes(error.code)) throw error;
      this.keepWaiting(error);
    });
    if (this.closed) return;
    if (site === undefined) return this.checkTimer.start(this.context.totem.downcheck);
    this.site = site;
    await site.link.open();
    if (this.closed) return site.link.close();
    this.downReason = undefined;
    site.book.set(this.others);
    site.paths.start(site.link.up!);
    this.checkTimer.start(this.context.totem.downcheck);
  }

  broadcast(slab: Slab, offset: number, length: number): void {
    this.enqueue(GROUP, slab, offset, length);
  }

  unicast(member: NodeId, slab: Slab, offset: number, length: number): boolean {
    if (member === this.context.nodeId) {
      this.toSelf(slab, offset, length);
      return true;
    }
    const target = this.site?.paths.find(member);
    if (target === undefined) return false;
    if (target === 0) this.site!.paths.hold(member, slab, offset, length);
    else this.enqueue(target, slab, offset, length);
    return true;
  }

  flush(): void {
    this.self.flush();
    this.site?.paths.flush();
    this.sendQueue();
  }

  /** Tokens cannot overtake messages here, because both take the same path. */
  drain(): void {}

  links(): readonly LinkStatus[] {
    const { address = '', paths } = this.site ?? {};
    const peers = paths?.status() ?? [];
    return [{ link: 0, address, up: this.downReason === undefined, reason: this.downReason, peers }];
  }

  addressOf(node: NodeId): string | undefined {
    return node === this.context.nodeId ? this.site?.address : this.site?.book.addressOf(node);
  }

  async close(): Promise<void> {
    this.closed = true;
    this.downReason = 'closed';
    this.checkTimer.stop();
    this.queue.clear();
    this.self.clear();
    this.site?.paths.stop();
    this.site?.book.clear();
    this.site?.link.close();
  }

  /**
   * Prepares everything that does not change while the node runs.
   * @throws CoterieError if the configuration cannot work
   */
  private async prepare(): Promise<Site> {
    const { totem, nodeId } = this.context;
    const { address, family, port } = await ownEnd(this.context, UNRESOLVED, this.resolver);
    this.checkMtu(portMtu(address, port, nodeId));
    const options = {
      address,
      port,
      nodeId,
      group: this.group(family),
      receives: totem.windowSize * this.members.length,
    };
    const paths = new Paths(totem.interface.mcastport, this.timers, this.tally, this.log, (number, held) =>
      this.pathUp(number, held),
    );
    const link = new Link(options, this.queue, this.tally, this.timers, {
      received: (batch) => this.received(batch),
      down: (reason, status) => this.linkDown(reason, status),
      established: (path, gid, node, queuePair) => paths.established(path, gid, node, queuePair),
      pathFailed: (...failure) => paths.failed(...failure),
      requested: (...request) => paths.requested(...request),
    });
    const book = new AddressBook(family, this.resolver.resolve, this.log, () => this.applyMembers());
    return { address, link, paths, book };
  }

  private group(family: Family): string {
    const { clusterName, interface: link } = this.context.totem;
    const group = link.mcastaddr ?? (clusterName === '' ? undefined : automaticGroup(clusterName, family));
    if (group !== undefined && isGroup(group, family)) return group;
    throw new CoterieError(
      'COTERIE_E_IB_MCASTADDR',
      group === undefined
        ? 'there is neither a totem.interface.mcastaddr nor a cluster_name to derive one from'
        : `${group} is not an IPv${family} multicast address, as this node needs`,
    );
  }

  /** Checks netmtu. The device drops a datagram that is too long without an error. */
  private checkMtu(mtu: number): void {
    const { netmtu } = this.context.totem;
    if (netmtu <= mtu) return;
    throw new CoterieError(
      'COTERIE_E_IB_MTU',
      `totem.netmtu is ${netmtu}, but the MTU of the port is ${mtu} bytes: ` +
        `set netmtu to ${mtu} or less, or to auto, on every node`,
    );
  }

  protected membersChanged(): void {
    this.site?.book.set(this.others);
  }

  protected transmit(): boolean {
    if (this.site?.link.up === undefined) return false;
    this.site.link.send();
    return true;
  }

  /** Sends the token that was waiting for the path to a member. */
  private pathUp(target: number, held: Held | undefined): void {
    this.applySources();
    if (held === undefined) return;
    this.enqueue(target, held.slab, held.offset, held.length);
    if (held.flushed) this.sendQueue();
  }

  private applyMembers(): void {
    // The targets in the queue refer to the old paths, so the queue is sent first.
    this.sendQueue();
    this.site!.paths.set(this.site!.book.resolved());
    this.applySources();
  }

  private applySources(): void {
    const { address, book, paths, link } = this.site!;
    const listed = [address, ...book.resolved().map((member) => member.address), ...paths.gids()];
    link.up?.setSources(this.context.totem.blockUnlistedIps ? listed : undefined);
  }

  private linkDown(reason: Failure, status: number): void {
    this.tally.add(`down.${reason}`);
    this.downReason = `${reason}${status === 0 ? '' : ` (status ${status})`}`;
    this.log.error(`The link is down: ${this.downReason}. This node is isolated until it is back.`);
    this.site!.paths.stop();
    this.queue.clear();
    this.events!.linkChanged(false);
    // Tries again at once, because most failures of a link are short.
    this.checkTimer.start(0);
  }

  /** Tries again to resolve names that had no address, and to open the link if it is down. */
  private async check(): Promise<void> {
    if (this.site === undefined) await this.prepareLate();
    const { site } = this;
    if (site !== undefined && site.link.up === undefined) await this.bringBack(site);
    if (this.closed) return;
    site?.book.retry();
    this.checkTimer.start(this.context.totem.downcheck);
  }

  private async prepareLate(): Promise<void> {
    const site = await this.prepare().catch((error: CoterieError) => this.keepWaiting(error));
    if (site === undefined || this.closed) return;
    this.site = site;
    site.book.set(this.others);
  }

  private keepWaiting({ code, message }: CoterieError): void {
    if (this.closed) return;
    this.downReason = message;
    this.complaints.warn(`${message}: this node is isolated until the link can be opened`, code);
  }

  private async bringBack(site: Site): Promise<void> {
    try {
      await site.link.open();
    } catch (error) {
      this.downReason = (error as Error).message;
      this.complaints.warn(this.downReason);
      return;
    }
    if (this.closed) return site.link.close();
    const { mtu } = site.link;
    this.tally.add('recoveries');
    this.complaints.clear();
    this.downReason = undefined;
    this.log.info(`The link at ${site.address} is back`);
    this.applySources();
    site.paths.start(site.link.up!);
    this.events!.linkChanged(true);
    const { netmtu } = this.context.totem;
    if (mtu < netmtu) this.complaints.warn(`The MTU of the port is now ${mtu} bytes`);
  }
}
