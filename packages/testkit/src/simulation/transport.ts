import {
  ClientRouter,
  SlabPool,
  TransportContext,
  definePlugin,
  inject,
  type FrontEnd,
  type LinkStatus,
  type Member,
  type NodeId,
  type PacketBatch,
  type Plugin,
  type Slab,
  type Transport,
  type TransportEvents,
} from '@coterie/sdk';
import { Arena } from './arena.js';
import type { SimulatedNetwork } from './network.js';
import type { SimulatedProcess } from './process.js';
import { GOODBYE_TIME, SuddenEnd } from './sudden-end.js';

/** Size limit for messages of the ring: the configured `netmtu` is 1500. */
const PACKET_SIZE = 2048;
const pool = new SlabPool(PACKET_SIZE, 1024);
/** Joins and commit tokens that name very many nodes are larger; forged ones can cause them. */
const largePool = new SlabPool(65536, 4);
const arena = new Arena();

/** Connects a simulated node to the simulated network without sockets. */
export class Socket {
  /** The router that receives the requests of clients. It is undefined until the executive has been created. */
  router: ClientRouter | undefined;
  events: TransportEvents | undefined;
  /** The transport with sockets, if the cluster uses one. */
  transport: Transport | undefined;
  readonly suddenEnd = new SuddenEnd();
  /**
   * The callbacks that simulate the daemon's companion processes when the daemon is killed, keyed by the socket that
   * each companion holds.
   */
  readonly companions = new Map<object, () => void>();
  private outgoing: { to: NodeId; bytes: Uint8Array }[] = [];
  private readonly batch = {
    slab: pool.take(),
    count: 1,
    offsets: new Uint32Array(1),
    lengths: new Uint32Array(1),
  };

  constructor(
    private readonly id: NodeId,
    private readonly process: SimulatedProcess,
    private readonly network: SimulatedNetwork,
  ) {}

  queue(to: NodeId, bytes: Uint8Array): void {
    this.outgoing.push({ to, bytes });
  }

  flush(): void {
    if (this.outgoing.length === 0) return;
    const outgoing = this.outgoing;
    this.outgoing = [];
    if (!this.process.alive) return;
    for (const { to, bytes } of outgoing) this.network.carry(this.id, to, bytes, this.process.lag);
  }

  /** Sends a packet on behalf of a process that has already ended, as its companion process would. */
  sayGoodbye(to: NodeId, bytes: Uint8Array, delay: number): void {
    this.process.schedule.after(GOODBYE_TIME + delay, () => this.network.carry(this.id, to, bytes, 0));
  }

  receive(bytes: Uint8Array): void {
    this.process.packet(bytes.length, () => {
      if (this.events === undefined) return;
      const slab = (bytes.length > PACKET_SIZE ? largePool : pool).take();
      slab.bytes.set(bytes);
      this.batch.slab = slab;
      this.batch.lengths[0] = bytes.length;
      this.events.received(this.batch satisfies PacketBatch);
      slab.release();
    });
  }
}

/** A plugin with the transport `sim`, other transports if given, and a front-end for simulated clients. */
export function simulatedPlugin(socket: Socket, others: Plugin['transports'] = {}): Plugin {
  class SimulatedTransport implements Transport {
    private members: readonly Member[];

    constructor(@inject(TransportContext) private readonly context: TransportContext) {
      this.members = context.members;
      socket.suddenEnd.watch(this);
    }

    open(events: TransportEvents): Promise<void> {
      socket.events = events;
      return Promise.resolve();
    }

    broadcast(slab: Slab, offset: number, length: number): void {
      const bytes = arena.copy(slab.bytes, offset, length);
      for (const { nodeId } of this.members) {
        if (nodeId !== this.context.nodeId) socket.queue(nodeId, bytes);
      }
    }

    unicast(to: NodeId, slab: Slab, offset: number, length: number): boolean {
      if (!this.members.some(({ nodeId }) => nodeId === to)) return false;
      socket.queue(to, arena.copy(slab.bytes, offset, length));
      return true;
    }

    flush(): void {
      socket.flush();
    }

    drain(): void {}

    prepareGoodbye(packet: Uint8Array | undefined): void {
      const { nodeId: own, totem } = this.context;
      if (packet === undefined) return void socket.companions.delete(this);
      socket.companions.set(this, () => {
        for (const { nodeId } of this.members)
          if (nodeId !== own) socket.sayGoodbye(nodeId, packet, totem.goodbyeDelay ?? 0);
      });
    }

    setMembers(members: readonly Member[]): void {
      this.members = members;
    }

    links(): readonly LinkStatus[] {
      return [{ link: 0, address: 'simulated', up: true, reason: undefined }];
    }

    counters(): ReadonlyMap<string, number> {
      return new Map();
    }

    close(): Promise<void> {
      socket.flush();
      socket.companions.delete(this);
      socket.events = undefined;
      return Promise.resolve();
    }
  }

  class SimulatedFrontEnd implements FrontEnd {
    constructor(@inject(ClientRouter) router: ClientRouter) {
      socket.router = router;
    }

    start(): Promise<void> {
      return Promise.resolve();
    }

    stop(): Promise<void> {
      return Promise.resolve();
    }
  }
  return definePlugin({ transports: { sim: SimulatedTransport, ...others }, frontEnds: [SimulatedFrontEnd] });
}
