import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import {
  Logger,
  TransportContext,
  inject,
  type LinkStatus,
  type Member,
  type NodeId,
  type Slab,
  type Transport,
  type TransportEvents,
} from '@coterie/sdk';
import { Batches } from './batch.js';

const HOST = '127.0.0.1';

interface Packet {
  readonly slab: Slab;
  readonly offset: number;
  readonly length: number;
  readonly to: NodeId;
}

/** Connects nodes that all run on this machine. Each node uses its own UDP port. */
export class __Name__Transport implements Transport {
  private members: readonly Member[];
  private socket: Socket | undefined;
  private closed = false;
  /** The sends that the socket has not completed yet. */
  private readonly sending = new Set<Promise<void>>();
  private queued: Packet[] = [];
  private readonly batches: Batches;
  private readonly counts = new Map([
    ['rx_packets', 0],
    ['rx_dropped.unlisted', 0],
    ['tx_packets', 0],
    ['tx_errors', 0],
  ]);

  constructor(
    @inject(TransportContext) private readonly context: TransportContext,
    @inject(Logger) private readonly log: Logger,
  ) {
    this.members = context.members;
    this.batches = new Batches(context.totem.netmtu);
  }

  async open(events: TransportEvents): Promise<void> {
    const socket = createSocket('udp4');
    socket.bind({ address: HOST, port: this.port(this.context.nodeId) ?? 0, exclusive: true });
    // This rejects if the port is already in use.
    await once(socket, 'listening');
    if (this.closed) return void socket.close();
    socket.on('error', (error) => this.log.warn(`the socket: ${error.message}`));
    socket.on('message', (bytes, { port }) => {
      if (this.closed) return;
      const sender = this.members.find(({ nodeId }) => this.port(nodeId) === port)?.nodeId ?? 0;
      if (sender === 0 && this.context.totem.blockUnlistedIps) return this.count('rx_dropped.unlisted');
      this.count('rx_packets');
      this.batches.deliver(bytes, sender, events);
    });
    this.socket = socket;
  }

  broadcast(slab: Slab, offset: number, length: number): void {
    for (const { nodeId } of this.members) {
      if (nodeId !== this.context.nodeId) this.unicast(nodeId, slab, offset, length);
    }
  }

  unicast(to: NodeId, slab: Slab, offset: number, length: number): boolean {
    if (this.port(to) === undefined) return false;
    // The slab belongs to the ring. Retain it so that the ring does not reuse it before the packet has been sent.
    slab.retain();
    this.queued.push({ slab, offset, length, to });
    return true;
  }

  flush(): void {
    const packets = this.queued;
    this.queued = [];
    for (const packet of packets) this.send(packet);
  }

  /** Does nothing. One socket receives both tokens and messages, so a token cannot overtake a message. */
  drain(): void {}

  setMembers(members: readonly Member[]): void {
    this.members = members;
  }

  links(): readonly LinkStatus[] {
    const up = this.socket !== undefined;
    return [{ link: 0, address: HOST, up, reason: up ? undefined : 'it is closed' }];
  }

  counters(): ReadonlyMap<string, number> {
    return this.counts;
  }

  async close(): Promise<void> {
    const { socket } = this;
    this.closed = true;
    this.socket = undefined;
    for (const { slab } of this.queued.splice(0)) slab.release();
    if (socket === undefined) return;
    // Wait for pending sends, because the last packet announces that this node is leaving. Without that packet, the
    // other nodes would have to wait for a timeout.
    await Promise.all(this.sending);
    const closed = once(socket, 'close');
    socket.close();
    await closed;
  }

  private send({ slab, offset, length, to }: Packet): void {
    const { socket } = this;
    const port = this.port(to);
    if (socket === undefined || port === undefined) return slab.release();
    const sent = new Promise<void>((resolve) => {
      socket.send(slab.bytes, offset, length, port, HOST, (error) => {
        slab.release();
        this.count(error ? 'tx_errors' : 'tx_packets');
        this.sending.delete(sent);
        resolve();
      });
    });
    this.sending.add(sent);
  }

  /** Returns the node's `ring0_port`, or else `mcastport` plus its id. Returns undefined if the node is unknown. */
  private port(node: NodeId): number | undefined {
    const member = this.members.find(({ nodeId }) => nodeId === node);
    return member && (member.port || this.context.totem.interface.mcastport + node);
  }

  private count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}
