import { EVERY_PEER, type SendQueue } from '@coterie/sdk/transport';
import {
  Admission,
  BUFFER_SIZE,
  type CounterName,
  type Endpoint,
  type Goodbye,
  type SocketOptions,
  type Source,
  type UdpSocket,
} from '@coterie/udp-sockets';
import { placeOf } from './address.js';
import { Arena } from './arena.js';
import { HEADERS, type NetworkInterface } from './interface.js';
import type { Route } from './line.js';
import type { SimulatedNetwork } from './network.js';
import type { SimulatedProcess } from './process.js';
import { GOODBYE_TIME } from './sudden-end.js';

/** Roughly what Linux adds to the size of a datagram in a socket buffer. */
const OVERHEAD = 768;
/** Size of the largest UDP payload over IPv4, in bytes. */
const MAX_DATAGRAM_BYTES = 65_507;
const arena = new Arena();

/** The surroundings of a socket: process, network and interface. */
export interface SocketSite {
  readonly process: SimulatedProcess;
  readonly network: SimulatedNetwork;
  readonly interface: NetworkInterface;
  /** Gets what is to happen when the daemon is killed. */
  readonly companions?: Map<object, () => void> | undefined;
}

interface Datagram {
  readonly bytes: Uint8Array;
  readonly from: Endpoint;
}

/** A UDP socket on the simulated network. While its process is paused, datagrams wait until the buffer is full. */
export class SimulatedUdpSocket implements UdpSocket {
  private readonly admission: Admission;
  private readonly place: ReturnType<typeof placeOf>;
  private routes: readonly (Route & { readonly node: number })[] = [];
  private waiting: Datagram[] = [];
  private waitingBytes = 0;
  private woken = false;
  private closed = false;
  /** Offset of the next datagram in the memory of the inbox. */
  private position = 0;

  constructor(
    private readonly options: SocketOptions,
    private readonly site: SocketSite,
  ) {
    this.admission = new Admission(options.counters);
    this.place = placeOf(options.bind.address);
  }

  /** The requested buffer size, limited by the system. */
  get buffers(): { readonly receive: number; readonly send: number } {
    const { buffer = BUFFER_SIZE } = this.options;
    return { receive: Math.min(buffer, this.site.network.largestBuffer), send: buffer };
  }

  /** Is the socket open, and its process alive? */
  get open(): boolean {
    return !this.closed && this.site.process.alive;
  }

  setPeers(peers: readonly Endpoint[]): void {
    this.routes = this.routesTo(peers);
  }

  setGoodbye(goodbye: Goodbye | undefined): undefined {
    const { companions, process } = this.site;
    if (goodbye === undefined) return void companions?.delete(this);
    const send = (): void => {
      for (const route of this.routesTo(goodbye.peers))
        for (const datagram of goodbye.datagrams) this.sendOne(route, datagram);
    };
    companions?.set(this, () => process.schedule.after(GOODBYE_TIME + goodbye.delay, send));
  }

  private routesTo(peers: readonly Endpoint[]): (Route & { readonly node: number })[] {
    const { node: own, link } = this.place;
    const { dontFragment: whole = false } = this.options;
    return peers.map((destination) => {
      const { node } = placeOf(destination.address);
      const line = this.site.network.line(own, node, link);
      return { node, link, source: this.options.bind, destination, line, whole };
    });
  }

  setSources(sources: readonly Source[] | undefined): void {
    this.admission.setSources(sources);
  }

  setOwn(own: Endpoint): void {
    this.admission.setOwn(own);
  }

  setLoopback(): void {
    // This network has no multicast.
  }

  send(queue: SendQueue): void {
    if (!this.open) return;
    for (let i = 0; i < queue.count; i++) {
      const { bytes } = queue.slabs[queue.buffers[i]!]!;
      const datagram = arena.copy(bytes, queue.offsets[i]!, queue.lengths[i]!);
      const target = queue.targets[i]!;
      const routes = target === EVERY_PEER ? this.routes : this.routes.slice(target, target + 1);
      for (const route of routes) this.sendOne(route, datagram);
    }
  }

  stranger(): string | undefined {
    return this.admission.stranger;
  }

  close(): void {
    this.closed = true;
    this.site.companions?.delete(this);
    this.waiting = [];
  }

  /** A datagram has arrived. */
  arrived(bytes: Uint8Array, { source, whole }: Route): void {
    const { process, interface: card } = this.site;
    if (!this.open || !card.up || (whole && bytes.length + HEADERS > card.mtu)) return;
    if (this.options.inbox === undefined) return;
    if (this.waitingBytes + bytes.length + OVERHEAD > this.buffers.receive) return;
    this.waiting.push({ bytes, from: source });
    this.waitingBytes += bytes.length + OVERHEAD;
    if (this.woken) return;
    this.woken = true;
    // After all datagrams that arrive at the same time, so that they are read together.
    process.schedule.after(0, () =>
      process.input(() => {
        this.woken = false;
        this.drain();
      }),
    );
  }

  private sendOne(route: Route & { readonly node: number }, datagram: Uint8Array): void {
    const { process, network, interface: card } = this.site;
    const { length } = datagram;
    if (!card.up) return this.refuse('tx_dropped.unreachable', 'ENETUNREACH');
    if (length > MAX_DATAGRAM_BYTES || (route.whole && length + HEADERS > card.mtu))
      return this.refuse('tx_dropped.too_long', 'EMSGSIZE');
    this.options.counters.add('tx_packets', 1);
    this.options.counters.add('tx_bytes', length);
    network.carry(this.place.node, route.node, datagram, process.lag, route);
  }

  private refuse(counter: CounterName, code: string): void {
    this.options.counters.add(counter, 1);
    this.options.refused(code);
  }

  /** Delivers all waiting datagrams, in as few batches as the memory allows. */
  drain(): void {
    const { inbox } = this.options;
    const datagrams = this.waiting;
    this.waiting = [];
    this.waitingBytes = 0;
    if (inbox === undefined) return;
    let count = 0;
    for (const { bytes, from } of datagrams) {
      const sender = this.admission.admit(from.address, from.port, bytes.length);
      if (sender === undefined) continue;
      if (count === inbox.offsets.length || this.position + bytes.length > inbox.bytes.length) {
        if (count > 0) inbox.deliver(count);
        count = 0;
        if (this.closed) return;
        inbox.renew();
        this.position = 0;
      }
      inbox.bytes.set(bytes, this.position);
      inbox.offsets[count] = this.position;
      inbox.lengths[count] = bytes.length;
      inbox.senders[count] = sender;
      this.position += bytes.length;
      count++;
    }
    if (count > 0) inbox.deliver(count);
  }
}
