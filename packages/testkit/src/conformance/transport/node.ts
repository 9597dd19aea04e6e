import assert from 'node:assert/strict';
import { settingsByCapabilities } from '@coterie/config';
import { PluginContainers, type LoadedPlugin, type Ports } from '@coterie/core';
import { SystemTimers, systemClock, systemRandom } from '@coterie/platform';
import { CounterRegistry } from '@coterie/observe';
import {
  Clock,
  Config,
  Counters,
  Logger,
  Random,
  SlabPool,
  Timers,
  TransportContext,
  type Member,
  type NodeId,
  type PacketBatch,
  type Slab,
  type Transport,
} from '@coterie/sdk';

/** Bytes of the largest packet that the ring makes with the default `netmtu`. */
export const LARGEST = 1500;

const memory = new SlabPool(64 * 1024, 4);

/** What the configuration says to one node. */
export interface NodeSettings {
  readonly members: readonly Member[];
  readonly netmtu?: number;
  readonly key?: Uint8Array | undefined;
  readonly secondaryKey?: Uint8Array;
  readonly learnsMembers?: boolean;
  /** Makes the node a member of this cluster, which asks the transport to compare the names. */
  readonly clusterName?: string;
}

/** One node's transport, and what the ring would have heard from it. */
export class TransportNode {
  readonly transport: Transport;
  /** Copies of all packets received. */
  readonly packets: Buffer[] = [];
  /** The sender that the transport has named for each of them, or 0. */
  readonly senders: NodeId[] = [];
  readonly logged: string[] = [];
  /** The copies of keys that the transport was given. */
  readonly keys: Uint8Array[] = [];
  /** Hears of each batch before its packets are copied. */
  onBatch: (batch: PacketBatch) => void = () => undefined;
  /** Whether `received` was called from inside `broadcast`, `unicast` or `flush`. */
  reentered = false;
  private inside = false;
  private closing: Promise<void> | undefined;

  constructor(
    private readonly loaded: LoadedPlugin,
    private readonly name: string,
    section: Readonly<Record<string, unknown>>,
    readonly id: NodeId,
    private readonly settings: NodeSettings,
  ) {
    const type = loaded.plugin.transports[name];
    assert.ok(type, `the plugin has no transport "${name}"`);
    const container = new PluginContainers(new Map()).open(loaded, this.ports(section));
    this.transport = container.construct(
      type,
      new Map([[TransportContext, this.context(settings)]]) as Ports,
    );
  }

  /** The numbers of the packets received, see {@link packet}. */
  get numbers(): number[] {
    return this.packets.map((bytes) => (bytes.length < 4 ? NaN : bytes.readUInt32LE(0)));
  }

  async open(): Promise<this> {
    await this.transport.open({
      received: (batch) => {
        this.reentered ||= this.inside;
        this.onBatch(batch);
        this.packets.push(...packetsOf(batch));
        for (let i = 0; i < batch.count; i++) this.senders.push(batch.senders?.[i] ?? 0);
      },
      linkChanged: () => undefined,
    });
    return this;
  }

  broadcast(...packets: readonly Uint8Array[]): void {
    this.queue(packets, (...where) => this.transport.broadcast(...where));
  }

  unicast(to: NodeId, ...packets: readonly Uint8Array[]): boolean {
    let known = true;
    this.queue(packets, (...where) => (known = this.transport.unicast(to, ...where) && known));
    return known;
  }

  flush(): void {
    this.inside = true;
    this.transport.flush();
    this.inside = false;
  }

  /** Applies a reload, as the executive does. */
  reload(changes: Partial<NodeSettings> = {}): void {
    const context = this.context({ ...this.settings, ...changes });
    this.transport.setMembers(context.members);
    this.transport.reconfigure?.(context);
  }

  close(): Promise<void> {
    return (this.closing ??= this.transport.close());
  }

  /** The nodelist without these nodes. */
  without(...ids: readonly NodeId[]): readonly Member[] {
    return this.settings.members.filter(({ nodeId }) => !ids.includes(nodeId));
  }

  private context({
    members,
    netmtu = LARGEST,
    key,
    secondaryKey,
    learnsMembers,
    clusterName,
  }: NodeSettings): TransportContext {
    const capabilities = this.loaded.manifest.transportCapabilities?.[this.name] ?? {};
    const links = members.find(({ nodeId }) => nodeId === this.id)?.links?.map(({ link }) => link) ?? [0];
    const settings = settingsByCapabilities(capabilities, key ? { secauth: 'on' } : {}, links, 3000);
    const { declared } = settings;
    const requests = {
      ...(learnsMembers && { learns_members: true }),
      ...(clusterName && { compares_cluster_names: true }),
    };
    return {
      nodeId: this.id,
      members,
      name: this.name,
      totem: {
        clusterName: clusterName ?? 'conformance',
        ipVersion: 'ipv6-4',
        netmtu,
        windowSize: 50,
        blockUnlistedIps: true,
        downcheck: 1000,
        interface: {
          bindnetaddr: undefined,
          mcastaddr: undefined,
          mcastport: 5405,
          broadcast: false,
          ttl: 1,
        },
        ...settings,
        ...(declared && { declared: { ...declared, totem: { ...declared.totem, ...requests } } }),
      },
      ...(key && { key: this.copy(key) }),
      ...(secondaryKey && { secondaryKey: this.copy(secondaryKey) }),
    };
  }

  private copy(key: Uint8Array): Uint8Array {
    const copy = Uint8Array.from(key);
    this.keys.push(copy);
    return copy;
  }

  /** Copies packets into memory of their own and hands them over, as the ring does. */
  private queue(
    packets: readonly Uint8Array[],
    send: (slab: Slab, offset: number, length: number) => void,
  ): void {
    this.inside = true;
    for (const bytes of packets) {
      const slab = memory.take();
      slab.bytes.set(bytes);
      send(slab, 0, bytes.length);
      slab.release();
    }
    this.inside = false;
  }

  private ports(section: Readonly<Record<string, unknown>>): Ports {
    const say = (message: string) => void this.logged.push(message);
    const log: Logger = { error: say, warn: say, info: say, debug: say, trace: say, enabled: () => true };

    return new Map<symbol, unknown>([
      [Logger, log],
      [Clock, systemClock],
      [Timers, new SystemTimers(systemClock)],
      [Random, systemRandom],
      [Config, { section, present: true, onReload: () => () => undefined } satisfies Config],
      [Counters, new CounterRegistry().of('transport')],
    ]);
  }
}

/** Returns copies of the packets of a batch. */
export function packetsOf({ slab, count, offsets, lengths }: PacketBatch): Buffer[] {
  return Array.from({ length: count }, (_, i) =>
    Buffer.from(slab.bytes.subarray(offsets[i], offsets[i]! + lengths[i]!)),
  );
}

/**
 * Returns a packet of `size` bytes, at least four, that contains its number. All other bytes derive from that number.
 */
export function packet(number: number, size: number): Buffer {
  const bytes = Buffer.alloc(size, number % 251);
  bytes.writeUInt32LE(number, 0);
  return bytes;
}
