import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { CoterieError, type NodeId } from '@coterie/sdk';
import type { MemberConfiguration } from '../configuration.js';
import type { Log } from '../log.js';
import type { ListedNode } from '../nodelist.js';
import type { Discover } from '../options.js';
import { WaitWarning } from '../wait-warning.js';
import { Datagrams } from './datagram.js';
import { lookUp, type Answer } from './name-lookup.js';
import { expectedAddress, listedAddress } from './own-address.js';
import { Roster } from './roster.js';
import { addressWait, idWait } from './waits.js';

/** Milliseconds between two reports, and between two look-ups of the name. */
const REPORT_INTERVAL_MS = 400;
const LOOKUP_INTERVAL_MS = 1000;
/** The interval of look-ups in a settled cluster. It is so long that the resolver's process ends between them. */
const SETTLED_LOOKUP_INTERVAL_MS = 120_000;
/** A report that has changed goes out after this many milliseconds, with whatever else changes meanwhile. */
const REPORT_DEBOUNCE_MS = 10;
const MAX_SENDERS = 256;
/** How long a voter waits for its turn to leave, unless `quorum.handover_timeout` is set. Docker kills after 10 s. */
const TURN_TIMEOUT_MS = 8000;

/** What discovery needs of the node. */
export interface Follower {
  readonly nodeId: NodeId;
  /** The members of its ring if that has quorum and the state, and otherwise none. */
  readonly quorate: readonly NodeId[];
  setNodes(nodes: readonly ListedNode[]): void;
}

/** Finds the replicas behind a name, and agrees with them on node ids, on the UDP port above that of the ring. */
export class Discovery extends EventEmitter<{ change: [] }> {
  private node: Follower | undefined;
  private readonly replica = randomBytes(9).toString('base64url');
  private readonly roster: Roster;
  private readonly datagrams: Datagrams;
  /** The process at each address, and its latest datagram. */
  private readonly senders = new Map<string, { readonly replica: string; readonly sequence: number }>();
  /** Processes whose address another one has now. */
  private readonly former = new Set<string>();
  private readonly closing = new AbortController();
  private readonly waitWarning: WaitWarning;
  private readonly ticks: NodeJS.Timeout;
  private soon: NodeJS.Timeout | undefined;
  private sequence = 0;
  private told = '';
  /** The id and the nodelist that the node and the listeners have got last. */
  private announced = '';

  private constructor(
    private readonly options: MemberConfiguration,
    private readonly discover: Discover,
    private readonly socket: Socket,
    private readonly address: string,
    private answer: Answer,
    private readonly log: Log,
  ) {
    super();
    this.roster = new Roster(this.replica, address, discover.size, performance.now());
    this.resolved(answer);
    this.datagrams = new Datagrams(options.cluster, options.key, options.secondaryKey);
    this.waitWarning = new WaitWarning(log);
    socket.on('message', (bytes, from) => this.received(bytes, from.address));
    socket.on('error', () => undefined);
    this.ticks = setInterval(() => this.step(true), REPORT_INTERVAL_MS);
    void this.watchName();
    this.step(true);
  }

  /**
   * Waits until the name has an address of this host, or a ring with quorum has given this replica an id before that.
   * Returns undefined if `signal` has aborted.
   * @throws CoterieError COTERIE_E_UDP_PORT
   */
  static async open(
    options: MemberConfiguration,
    discover: Discover,
    log: Log,
    signal: AbortSignal,
  ): Promise<Discovery | undefined> {
    const waitWarning = new WaitWarning(log);
    let discovery: Discovery | undefined;
    while (!signal.aborted) {
      const answer = await lookUp(discover.name, signal);
      if (discovery?.id !== undefined) return discovery;
      const listed = listedAddress(answer.addresses);
      const address = listed ?? (await expectedAddress(answer.addresses, options.port + 1));
      if (address !== undefined && address !== discovery?.address) {
        await discovery?.close();
        const socket = await bind(address, options.port + 1);
        discovery = new Discovery(options, discover, socket, address, answer, log);
      } else discovery?.resolved(answer);
      if (listed !== undefined) return discovery;
      if (discovery === undefined) waitWarning.waits(addressWait(discover.name, answer));
      await sleep(REPORT_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
    }
    await discovery?.close();
    return undefined;
  }

  /** This replica's node id; undefined if it has none now. */
  get id(): NodeId | undefined {
    return this.roster.id;
  }

  /** All ids that vote, with an address if somebody has them, and the replicas without a vote. */
  get nodes(): readonly ListedNode[] {
    const { size } = this.discover;
    const addresses = this.roster.addresses(performance.now());
    const ids = new Set([...Array.from({ length: size }, (_, i) => i + 1), ...addresses.keys()]);
    return [...ids].map((nodeid) => {
      const address = addresses.get(nodeid);
      return { nodeid, quorum_votes: nodeid <= size ? 1 : 0, ...(address && { ring0_addr: address }) };
    });
  }

  /** Keeps the nodelist of a node up to date, while it has this replica's id. Returns the function that ends that. */
  follow(node: Follower): () => void {
    this.node = node;
    // After a stall of this process, peers only seem silent. A step notices the stall, and tells the node in any case.
    this.announced = '';
    this.step(false);
    return () => (this.node = undefined);
  }

  /** Gives up the former id. Call it when no node of this replica runs, because the others stop listening to that id. */
  vacate(): void {
    this.roster.vacate();
    this.stepSoon();
  }

  /** Resolves when the node may leave without costing quorum, after a timeout, or when `hurry` aborts. */
  async awaitTurn(hurry: AbortSignal): Promise<void> {
    const { roster } = this;
    const limit = Number(this.options.sections['quorum']?.['handover_timeout'] ?? TURN_TIMEOUT_MS);
    const deadline = performance.now() + limit;
    roster.phase = 'waits';
    while (this.node !== undefined && !hurry.aborted) {
      this.step(false);
      const obstacle = roster.turnObstacle(performance.now());
      if (obstacle === undefined) break;
      if (performance.now() >= deadline) {
        this.log('warn', `COTERIE_W_MEMBER_LEAVING: leaves out of turn after ${limit} ms: ${obstacle}`);
        break;
      }
      await sleep(REPORT_DEBOUNCE_MS);
    }
    roster.phase = 'leaves';
    this.stepSoon();
  }

  /** Gives the id back. The node has to have left. */
  async close(): Promise<void> {
    this.closing.abort();
    clearInterval(this.ticks);
    clearTimeout(this.soon);
    this.roster.release(performance.now(), wall());
    await Promise.all(this.roster.audience(performance.now()).map((address) => this.send(address)));
    await new Promise<void>((resolve) => this.socket.close(resolve));
  }

  private async watchName(): Promise<void> {
    const { signal } = this.closing;
    let last = performance.now();
    for (;;) {
      await sleep(LOOKUP_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) return;
      const now = performance.now();
      // A cluster of one is settled from its start, even if the name did not have the other replicas yet.
      const mayWait = this.discover.size > 1 && this.roster.isSettled(now);
      if (mayWait && now - last < SETTLED_LOOKUP_INTERVAL_MS) continue;
      last = now;
      this.resolved(await lookUp(this.discover.name, signal));
    }
  }

  /** Takes an answer of DNS. A list without this replica is outdated, or the replica is being removed. */
  private resolved(answer: Answer): void {
    this.answer = answer;
    const addresses = [...new Set(answer.addresses)].filter((each) => isIP(each) === isIP(this.address));
    const isCurrent = addresses.includes(this.address);
    this.roster.listed = isCurrent ? addresses : undefined;
    this.roster.outdated = isCurrent ? [] : addresses;
  }

  private received(bytes: Buffer, address: string): void {
    const datagram = this.closing.signal.aborted ? undefined : this.datagrams.decode(bytes);
    if (datagram?.address !== address || this.former.has(datagram.replica)) return;
    const { replica, sequence, to } = datagram;
    if (to !== this.replica) return void this.send(address, replica);
    const last = this.senders.get(address);
    if (last?.replica === replica && last.sequence >= sequence) return;
    this.senders.delete(address);
    this.senders.set(address, { replica, sequence });
    if (last?.replica !== replica) {
      if (last !== undefined) this.former.add(last.replica);
      void this.send(address);
    }
    for (const kept of [this.senders, this.former])
      if (kept.size > MAX_SENDERS) kept.delete(kept.keys().next().value!);
    this.roster.hear(datagram, performance.now());
    this.stepSoon();
  }

  private stepSoon(): void {
    if (!this.closing.signal.aborted) this.soon ??= setTimeout(() => this.step(false), REPORT_DEBOUNCE_MS);
  }

  /** @param due the report goes out even if it has not changed */
  private step(due: boolean): void {
    clearTimeout(this.soon);
    this.soon = undefined;
    const { roster } = this;
    const now = performance.now();
    roster.quorate = this.node?.quorate ?? [];
    roster.step(now, wall());
    const report = JSON.stringify(roster.report);
    if (due || report !== this.told) for (const address of roster.audience(now)) void this.send(address);
    this.told = report;
    const wait = roster.wait(now);
    if (wait === undefined) this.waitWarning.reset();
    else this.waitWarning.waits(idWait(this.discover.name, this.answer, wait, this.options.port + 1));
    const { id, nodes, node } = this;
    const state = JSON.stringify([id, nodes]);
    if (state === this.announced) return;
    this.announced = state;
    if (node !== undefined && node.nodeId === id) node.setNodes(nodes);
    this.emit('change');
  }

  /** A datagram that cannot be sent is lost, like any other. */
  private send(address: string, to: string = this.senders.get(address)?.replica ?? ''): Promise<unknown> {
    const bytes = this.datagrams.encode({ ...this.roster.report, to, sequence: ++this.sequence });
    return new Promise((sent) => this.socket.send(bytes, this.options.port + 1, address, sent));
  }
}

function wall(): number {
  return Math.max(0, Date.now());
}

async function bind(address: string, port: number): Promise<Socket> {
  const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
  try {
    await once(socket.bind({ address, port, exclusive: true }), 'listening');
    return socket;
  } catch (cause) {
    socket.close();
    const message = `discovery cannot use UDP port ${port} of ${address}: ${(cause as Error).message}`;
    throw new CoterieError('COTERIE_E_UDP_PORT', message, { cause });
  }
}
