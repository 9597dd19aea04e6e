import type { NodeId } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import { LINKS } from './address.js';
import { HEADERS, NetworkInterface } from './interface.js';
import { Line, type Route } from './line.js';
import type { Prng } from './prng.js';
import type { EventQueue } from './event-queue.js';

/** The kinds of ring packets, indexed by the type byte in their header. */
const kinds = ['token', 'message', 'merge-detect', 'join', 'commit-token', 'hold-cancel'] as const;
export type PacketKind = (typeof kinds)[number];
const TYPE_OFFSET = 3;

/** No node has this id. */
const STRANGER = 0;

/**
 * A rule that makes the network lose packets. A packet must match all fields that are given.
 *
 * If the cluster uses a transport with sockets, the rule applies to the transport's datagrams. A rule with `kinds` is
 * the exception: it applies to the ring's packets, which are dropped after the transport has received them.
 */
export interface Loss {
  /** The probability that a matching packet is lost, from 0 to 1. */
  readonly rate: number;
  readonly from?: NodeId;
  readonly to?: NodeId;
  readonly kinds?: readonly PacketKind[];
  /** Restricts the rule to packets that are larger than this many bytes. */
  readonly largerThan?: number;
}

/** The simulated network of a cluster, which runs on virtual time. Tests may change any field at any time. */
export class SimulatedNetwork {
  /**
   * The minimum travel time of a packet, in milliseconds. A random delay of up to `jitter` milliseconds is added to it.
   */
  latency = 0.2;
  jitter = 0.1;
  /**
   * `duplication` is the probability that a packet arrives twice. `reordering` is the probability that a packet is
   * delayed by up to {@link lateness} milliseconds, so that later packets overtake it.
   */
  duplication = 0;
  reordering = 0;
  lateness = 5;
  /** The number of bytes that a node can send per millisecond. */
  bandwidth = Infinity;
  /** The maximum size of a UDP socket's receive buffer, in bytes. It corresponds to `net.core.rmem_max` on Linux. */
  largestBuffer = Infinity;
  readonly losses: Loss[] = [];
  /**
   * Called for each packet that the other faults have not dropped. Return false to drop the packet. If the cluster uses
   * a transport with sockets, the packet is a datagram, and you can pass `route` to {@link carry} to send it again.
   */
  filter: (from: NodeId, to: NodeId, bytes: Uint8Array, route?: Route) => boolean = () => true;
  /** The number of packets that the network has carried without losing them. */
  carried = 0;
  /** The size of the largest packet so far that carried a message, in bytes. */
  longest = 0;
  /** For each {@link pair} of nodes: is it cut, and when does its last packet arrive? */
  private readonly cuts: Uint8Array;
  private readonly arrivals: Float64Array;
  private readonly places: ReadonlyMap<NodeId, number>;
  /** By {@link interfaceKey}. */
  private readonly busyUntil = new Map<number, number>();
  private readonly interfaces = new Map<number, NetworkInterface>();
  /** By link, and then as {@link cuts}. */
  private readonly lines = new Map<number, Line>();

  /** @param deliver called when a packet arrives */
  constructor(
    private readonly schedule: EventQueue,
    private readonly random: Prng,
    private readonly nodes: readonly NodeId[],
    private readonly deliver: (to: NodeId, bytes: Uint8Array, route: Route | undefined) => void,
  ) {
    this.places = new Map(nodes.map((node, place) => [node, place]));
    this.cuts = new Uint8Array(nodes.length ** 2);
    this.arrivals = new Float64Array(nodes.length ** 2);
  }

  /** Splits the network, so that only nodes in the same group can reach each other. This replaces all earlier cuts. */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.heal();
    for (const from of this.nodes) {
      for (const to of this.nodes) {
        if (!groups.some((group) => group.includes(from) && group.includes(to))) this.cutOneWay(from, to);
      }
    }
  }

  /** Cuts the connection between two nodes in both directions, on the given link or by default on all links. */
  cut(a: NodeId, b: NodeId, link?: number): void {
    this.cutOneWay(a, b, link);
    this.cutOneWay(b, a, link);
  }

  /**
   * Cuts the connection from one node to another, on the given link or by default on all links. A node can always reach
   * itself.
   */
  cutOneWay(from: NodeId, to: NodeId, link?: number): void {
    if (from === to) return;
    if (link === undefined) this.cuts[this.pair(from, to)] = 1;
    else this.line(from, to, link).cut = true;
  }

  /** Drops all packets that the node sends to other nodes. The node still receives packets. */
  mute(node: NodeId): void {
    for (const to of this.nodes) this.cutOneWay(node, to);
  }

  /** Drops all packets that other nodes send to the node. The node can still send packets. */
  deafen(node: NodeId): void {
    for (const from of this.nodes) this.cutOneWay(from, node);
  }

  /** Returns one direction of a link between two nodes. Its conditions affect only transports with sockets. */
  line(from: NodeId, to: NodeId, link: number): Line {
    return getOrCreate(this.lines, link * this.cuts.length + this.pair(from, to), () => new Line());
  }

  /** Returns a node's network interface on a link. Its settings affect only transports with sockets. */
  interface(node: NodeId, link: number): NetworkInterface {
    return getOrCreate(this.interfaces, interfaceKey(node, link), () => new NetworkInterface());
  }

  /** Repairs all partitions and cut connections. */
  heal(): void {
    this.cuts.fill(0);
    for (const line of this.lines.values()) line.cut = false;
  }

  /** Removes all faults from the network. The latency keeps its value. */
  calm(): void {
    this.heal();
    this.losses.length = 0;
    this.filter = () => true;
    this.duplication = this.reordering = 0;
    this.jitter = this.latency / 2;
    this.bandwidth = this.largestBuffer = Infinity;
    // Unlike other backlogs, that of a node's packets to itself does not stall a ring, so no check would wait for its end.
    for (const node of this.nodes) this.arrivals[this.pair(node, node)] = 0;
    for (const line of this.lines.values()) line.calm();
    for (const each of this.interfaces.values()) each.calm();
  }

  /** Returns whether packets can travel from one node to the other, ignoring cuts that affect only individual links. */
  connected(from: NodeId, to: NodeId): boolean {
    return this.cuts[this.pair(from, to)] !== 1;
  }

  /** Returns whether packets can travel from one node to the other on at least one of the first `links` links. */
  passes(from: NodeId, to: NodeId, links: number): boolean {
    if (!this.connected(from, to)) return false;
    for (let link = 0; link < links; link++)
      if (!this.isCut(from, to, link) && this.interface(from, link).up && this.interface(to, link).up)
        return true;
    return false;
  }

  /** Returns whether the two nodes can reach each other on at least one of the first `links` links. */
  joined(a: NodeId, b: NodeId, links: number): boolean {
    if (!this.connected(a, b) || !this.connected(b, a)) return false;
    if (this.lines.size === 0 || a === b) return true;
    for (let link = 0; link < links; link++)
      if (!this.isCut(a, b, link) && !this.isCut(b, a, link)) return true;
    return false;
  }

  /**
   * Sends a packet through the network, subject to the current faults.
   * @param lag the time in milliseconds until the packet leaves its sender
   * @param route the packet's route, if the packet is a datagram of a transport with sockets
   */
  carry(from: NodeId, to: NodeId, bytes: Uint8Array, lag: number, route?: Route): void {
    if (route === undefined) this.measure(bytes);
    else route.line.last = { bytes, route };
    const leaves = this.leaves(interfaceKey(from, route?.link ?? 0), bytes.length, lag);
    if (from !== to && (!this.connected(from, to) || this.lost(from, to, bytes, route))) return;
    if (!this.filter(from, to, bytes, route)) return;
    this.carried++;
    this.arrive(from, to, bytes, leaves, route);
    if (this.duplication > 0 && this.random.chance(this.duplication))
      this.arrive(from, to, bytes, leaves, route);
  }

  /**
   * Simulates an intruder who sends a datagram to the node `to`. By default, the datagram is a copy of the last
   * datagram that `from` sent to that node, and appears to come from the address of `from`. Pass `bytes` or `address`
   * to change its content or its source address.
   */
  intrude(from: NodeId, to: NodeId, link: number, bytes?: Uint8Array, address?: string): void {
    const { last } = this.line(from, to, link);
    if (last === undefined) return;
    const { route } = last;
    const source = address === undefined ? route.source : { ...route.source, address };
    // On a line of its own, without faults.
    this.carry(STRANGER, to, bytes ?? last.bytes, 0, { ...route, source, line: new Line() });
  }

  /** Decides whether a ring packet is dropped after the transport of the node `to` has received it. */
  loses(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    this.measure(bytes);
    return from !== to && this.losses.some((loss) => loss.kinds && this.strikes(loss, from, to, bytes));
  }

  private measure(bytes: Uint8Array): void {
    if (bytes.length > this.longest && kindOf(bytes) === 'message') this.longest = bytes.length;
  }

  private isCut(from: NodeId, to: NodeId, link: number): boolean {
    return this.lines.get(link * this.cuts.length + this.pair(from, to))?.cut ?? false;
  }

  /** Index of a pair of nodes; NaN for an unknown node, whose packets no cut stops. */
  private pair(from: NodeId, to: NodeId): number {
    return this.places.get(from)! * this.places.size + this.places.get(to)!;
  }

  private leaves(from: number, length: number, lag: number): number {
    const ready = this.schedule.now + lag;
    if (this.bandwidth === Infinity) return ready;
    const leaves = Math.max(ready, this.busyUntil.get(from) ?? 0) + length / this.bandwidth;
    this.busyUntil.set(from, leaves);
    return leaves;
  }

  private lost(from: NodeId, to: NodeId, bytes: Uint8Array, route: Route | undefined): boolean {
    if (route !== undefined && this.lostOnLine(route, bytes.length + HEADERS)) return true;
    for (const loss of this.losses) {
      if (route !== undefined && loss.kinds !== undefined) continue;
      if (this.strikes(loss, from, to, bytes)) return true;
    }
    return false;
  }

  private lostOnLine({ line, whole }: Route, size: number): boolean {
    return (
      line.isDead(this.schedule.now) ||
      (whole && size > line.mtu) ||
      (line.loss > 0 && this.random.chance(line.loss))
    );
  }

  private strikes(loss: Loss, from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    if (loss.from !== undefined && loss.from !== from) return false;
    if (loss.to !== undefined && loss.to !== to) return false;
    if (loss.largerThan !== undefined && bytes.length <= loss.largerThan) return false;
    if (loss.kinds !== undefined && !loss.kinds.includes(kindOf(bytes))) return false;
    return this.random.chance(loss.rate);
  }

  private arrive(
    from: NodeId,
    to: NodeId,
    bytes: Uint8Array,
    leaves: number,
    route: Route | undefined,
  ): void {
    let at = leaves + this.latency + this.random.next() * this.jitter;
    const late = this.reordering > 0 && this.random.chance(this.reordering);
    if (late) at += this.random.next() * this.lateness;
    if (route !== undefined) return this.arriveOver(route, to, bytes, at, late);
    if (!late) {
      const pair = this.pair(from, to);
      at = Math.max(at, this.arrivals[pair] ?? 0);
      this.arrivals[pair] = at;
    }
    this.schedule.at(at, () => this.deliver(to, bytes, undefined));
  }

  private arriveOver(route: Route, to: NodeId, bytes: Uint8Array, at: number, late: boolean): void {
    const { line } = route;
    at += line.delay;
    if (!late) at = line.arrival = Math.max(at, line.arrival);
    const damaged = line.damage > 0 && this.random.chance(line.damage);
    const arriving = damaged ? this.damage(bytes) : bytes;
    this.schedule.at(at, () => this.deliver(to, arriving, route));
  }

  private damage(bytes: Uint8Array): Uint8Array {
    const damaged = bytes.slice();
    if (bytes.length > 0) damaged[this.random.below(bytes.length)]! ^= 1 << this.random.below(8);
    return damaged;
  }
}

function interfaceKey(node: NodeId, link: number): number {
  return node * LINKS + link;
}

function kindOf(bytes: Uint8Array): PacketKind {
  return kinds[bytes[TYPE_OFFSET] ?? 0] ?? 'message';
}
