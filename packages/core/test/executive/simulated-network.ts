import {
  SlabPool,
  TransportContext,
  definePlugin,
  inject,
  type LinkStatus,
  type NodeId,
  type Plugin,
  type Slab,
  type Transport,
  type TransportEvents,
} from '@coterie/contract';
import type { ManualTime } from '@coterie/test-support';
import { EventQueue, SimulatedNetwork as Network, Prng } from '@coterie/testkit/simulation';

/** Carries packets between executives of one process, one millisecond each. */
export class SimulatedNetwork {
  private readonly ends = new Map<NodeId, TransportEvents>();
  private readonly events = new EventQueue();
  private readonly network = new Network(this.events, new Prng(1), [], (to, bytes) =>
    this.deliver(to, bytes),
  );
  private readonly pool = new SlabPool(256 * 1024, 4);
  /** May a packet pass? */
  link: (from: NodeId, to: NodeId) => boolean = () => true;

  constructor(private readonly time: ManualTime) {
    this.network.latency = 1;
    this.network.jitter = 0;
    this.network.filter = (from, to) => this.link(from, to);
  }

  /** A plugin with the transport `sim` over this network. */
  plugin(): Plugin {
    const open = (id: NodeId, events: TransportEvents) => void this.ends.set(id, events);
    const close = (id: NodeId) => void this.ends.delete(id);
    const { network } = this;

    class SimulatedTransport implements Transport {
      constructor(@inject(TransportContext) private readonly context: TransportContext) {}

      open(events: TransportEvents): Promise<void> {
        open(this.context.nodeId, events);
        return Promise.resolve();
      }

      broadcast(slab: Slab, offset: number, length: number): void {
        for (const { nodeId } of this.context.members) {
          if (nodeId !== this.context.nodeId) this.unicast(nodeId, slab, offset, length);
        }
      }

      unicast(to: NodeId, slab: Slab, offset: number, length: number): boolean {
        network.carry(this.context.nodeId, to, slab.bytes.slice(offset, offset + length), 0);
        return true;
      }

      close(): Promise<void> {
        close(this.context.nodeId);
        return Promise.resolve();
      }

      flush(): void {}
      drain(): void {}
      setMembers(): void {}

      links(): readonly LinkStatus[] {
        return [{ link: 0, address: 'simulated', up: true, reason: undefined }];
      }

      counters(): ReadonlyMap<string, number> {
        return new Map();
      }
    }
    return definePlugin({ transports: { sim: SimulatedTransport } });
  }

  /** The node is gone without a word. */
  kill(id: NodeId): void {
    this.ends.delete(id);
  }

  /** Lets time pass until `condition` holds; throws if it does not within `patience` simulated milliseconds. */
  async until(what: string, condition: () => boolean, patience = 20_000): Promise<void> {
    for (let passed = 0; !condition(); passed++) {
      if (passed > patience) throw new Error(`not within ${patience} simulated ms: ${what}`);
      this.step();
      if (passed % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
  }

  private step(): void {
    this.events.runFor(1);
    this.time.advance(1);
  }

  private deliver(to: NodeId, bytes: Uint8Array): void {
    const end = this.ends.get(to);
    if (end === undefined) return;
    const slab = this.pool.take();
    slab.bytes.set(bytes);
    end.received({
      slab,
      count: 1,
      offsets: Uint32Array.of(0),
      lengths: Uint32Array.of(bytes.length),
    });
    slab.release();
  }
}
