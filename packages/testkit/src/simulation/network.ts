import type { NodeId } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import { LINKS } from './address.js';
import { HEADERS, NetworkInterface } from './interface.js';
import { Line, type Route } from './line.js';
import type { Prng } from './prng.js';
import type { EventQueue } from './event-queue.js';

/** Kinds of packets by the type byte of their header. */
const kinds = ['token', 'message', 'merge-detect', 'join', 'commit-token', 'hold-cancel'] as const;
export type PacketKind = (typeof kinds)[number];
const TYPE_OFFSET = 3;

/** No node has this id. */
const STRANGER = 0;

/**
 * Selects packets that get lost; a field that is left out selects all. With a transport that has sockets these are its
 * datagrams; with `kinds` they are the ring's packets, which get lost after the transport has received them.
 */
export interface Loss {
  /** Probability, 0 to 1. */
  readonly rate: number;
  readonly from?: NodeId;
  readonly to?: NodeId;
  readonly kinds?: readonly PacketKind[];
  /** Selects only packets larger than this, in bytes. */
  readonly largerThan?: number;
}

/** The network of a cluster in virtual time. Tests may change every field at any time. */
export class SimulatedNetwork {
  /** A packet takes `latency` milliseconds and a random part of `jitter`. */
  latency = 0.2;
  jitter = 0.1;
  /**
   * Probabilities that a packet arrives twice, and that it is late by up to {@link lateness} ms, so that later ones
   * overtake it.
   */
  duplication = 0;
  reordering = 0;
  lateness = 5;
  /** Bytes that a node can send in a millisecond. */
  bandwidth = Infinity;
  /** Upper limit for the receive buffer of a UDP socket, in bytes (net.core.rmem_max of Linux). */
  largestBuffer = Infinity;
  readonly losses: Loss[] = [];
  /**
   * Called last for each packet; return false to drop it. With a transport that has sockets the packet is a datagram,
   * and `route` is what {@link carry} needs to resend it.
   */
  filter: (from: NodeId, to: NodeId, bytes: Uint8Array, route?: Route) => boolean = () => true;
  /** Number of packets that were not lost. */
  carried = 0;
  /** Size of the largest packet with a message, in bytes. */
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

  /** Splits the network: only nodes in the same group can reach each other. Replaces all earlier cuts. */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.heal();
    for (const from of this.nodes) {
      for (const to of this.nodes) {
        if (!groups.some((group) => group.includes(from) && group.includes(to))) this.cutOneWay(from, to);
      }
    }
  }

  /** Cuts the connection between two nodes, on one link or on all. */
  cut(a: NodeId, b: NodeId, link?: number): void {
    this.cutOneWay(a, b, link);
    this.cutOneWay(b, a, link);
  }

  /** Cuts one direction, on one link or on all. A node always reaches itself. */
  cutOneWay(from: NodeId, to: NodeId, link?: number): void {
    if (from === to) return;
    if (link === undefined) this.cuts[this.pair(from, to)] = 1;
    else this.line(from, to, link).cut = true;
  }

  /** The node still receives, but none of its packets reaches another node. */
  mute(node: NodeId): void {
    for (const to of this.nodes) this.cutOneWay(node, to);
  }

  /** The node still sends, but no packet of another node reaches it. */
  deafen(node: NodeId): void {
    for (const from of this.nodes) this.cutOneWay(from, node);
  }

  /** One direction of a link, for transports with sockets. */
  line(from: NodeId, to: NodeId, link: number): Line {
    return getOrCreate(this.lines, link * this.cuts.length + this.pair(from, to), () => new Line());
  }

  /** The interface of a node on a link, for transports with sockets. */
  interface(node: NodeId, link: number): NetworkInterface {
    return getOrCreate(this.interfaces, interfaceKey(node, link), () => new NetworkInterface());
  }

  /** Undoes all cuts. */
  heal(): void {
    this.cuts.fill(0);
    for (const line of this.lines.values()) line.cut = false;
  }

  /** Undoes all faults; only the latency stays. */
  calm(): void {
    this.heal();
    this.losses.length = 0;
    this.filter = () => true;
    this.duplication = this.reordering = 0;
    this.jitter = this.latency / 2;
    this.bandwidth = this.largestBuffer = Infinity;
    for (const line of this.lines.values()) line.calm();
    for (const each of this.interfaces.values()) each.calm();
  }

  /** Whether packets can pass in this direction, ignoring cuts of single links. */
  connected(from: NodeId, to: NodeId): boolean {
    return this.cuts[this.pair(from, to)] !== 1;
  }

  /** Whether packets can pass in this direction on at least one of the first `links` links. */
  passes(from: NodeId, to: NodeId, links: number): boolean {
    if (!this.connected(from, to)) return false;
    for (let link = 0; link < links; link++)
      if (!this.isCut(from, to, link) && this.interface(from, link).up && this.interface(to, link).up)
        return true;
    return false;
  }

  /** Whether the two nodes reach each other on at least one of the first `links` links. */
  joined(a: NodeId, b: NodeId, links: number): boolean {
    if (!this.connected(a, b) || !this.connected(b, a)) return false;
    if (this.lines.size === 0 || a === b) return true;
    for (let link = 0; link < links; link++)
      if (!this.isCut(a, b, link) && !this.isCut(b, a, link)) return true;
    return false;
  }

  /**
   * @param lag milliseconds until the packet leaves its sender
   * @param route given for datagrams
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
   * An intruder sends a datagram to `to`: by default a copy of the last one that `from` sent there. The source address
   * is that of `from`, or `address`.
   */
  intrude(from: NodeId, to: NodeId, link: number, bytes?: Uint8Array, address?: string): void {
    const { last } = this.line(from, to, link);
    if (last === undefined) return;
    const { route } = last;
    const source = address === undefined ? route.source : { ...route.source, address };
    // On a line of its own, without faults.
    this.carry(STRANGER, to, bytes ?? last.bytes, 0, { ...route, source, line: new Line() });
  }

  /** Decides whether this packet of the ring is lost after the transport of `to` has received it. */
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
