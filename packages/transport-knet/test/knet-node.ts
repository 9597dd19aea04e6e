import assert from 'node:assert/strict';
import {
  type Clock,
  type KnetLinkSettings,
  type KnetSettings,
  type LinkStatus,
  type Logger,
  type Member,
  type NodeId,
  type PacketBatch,
  type PeerStatus,
  type Slab,
  SlabPool,
  type Timers,
  type TransportContext,
} from '@coterie/sdk';
import { Knet, type KnetParts } from '@coterie/transport-knet';

const pool = new SlabPool(1 << 20, 4);
/** The memory from which frames are sent. Each is written behind the one before. */
let slab = pool.take();
let position = 0;

/** The settings of a link between three nodes with corosync's defaults, where the token timeout is 3650 ms. */
export function linkSettings(
  link: number,
  port: number,
  more: Partial<KnetLinkSettings> = {},
): KnetLinkSettings {
  return {
    link,
    port,
    priority: 1,
    pingInterval: 912,
    pingTimeout: 1825,
    pingPrecision: 2048,
    pongCount: 2,
    ...more,
  };
}

export type Settings = Partial<KnetSettings> & { readonly links: readonly KnetLinkSettings[] };

/** Returns the part of a transport's context from which knet derives these settings. */
function declare(settings: Settings): Partial<TransportContext['totem']> {
  const { cipher = 'none', hash = 'none', compression } = settings;
  return {
    encryption: { cipher, hash },
    quarantine: settings.avoidsLoss ?? false,
    declared: {
      totem: {
        link_mode: settings.linkMode ?? 'passive',
        knet_mtu: settings.mtu ?? 0,
        knet_pmtud_interval: (settings.mtuInterval ?? 30_000) / 1000,
        knet_compression_model: compression?.model ?? 'none',
        knet_compression_threshold: compression?.threshold ?? 0,
        knet_compression_level: compression?.level ?? 6,
        compares_cluster_names: settings.comparesClusterNames,
        learns_members: settings.learnsMembers,
      },
      links: settings.links.map((each) => ({
        link: each.link,
        port: each.port,
        interface: {
          knet_link_priority: each.priority,
          knet_ping_interval: each.pingInterval,
          knet_ping_timeout: each.pingTimeout,
          knet_ping_precision: each.pingPrecision,
          knet_pong_count: each.pongCount,
        },
      })),
      token: 3650,
    },
  };
}

export interface Site {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly parts: KnetParts;
}

/** A transport that records its log and the frames that it delivers. */
export class KnetNode {
  readonly transport: Knet;
  readonly logged: string[] = [];
  /** Copies of all received frames, with their senders. */
  readonly frames: Buffer[] = [];
  readonly senders: NodeId[] = [];
  /** Called for each batch before its frames are copied. */
  onBatch: (batch: PacketBatch) => void = () => undefined;

  constructor(
    readonly nodeId: NodeId,
    readonly members: readonly Member[],
    readonly settings: Settings,
    { clock, timers, parts }: Site,
    readonly key?: Uint8Array,
  ) {
    const say = (message: string) => void this.logged.push(message);
    const log: Logger = { error: say, warn: say, info: say, debug: say, trace: say, enabled: () => true };
    this.transport = new Knet(this.context(), log, timers, clock, parts);
  }

  context(settings: Partial<KnetSettings> = {}, key = this.key, members = this.members): TransportContext {
    return {
      nodeId: this.nodeId,
      members,
      name: 'knet',
      totem: {
        clusterName: 'test',
        ipVersion: 'ipv6-4',
        netmtu: 65_536,
        windowSize: 50,
        blockUnlistedIps: true,
        downcheck: 20,
        interface: {
          bindnetaddr: undefined,
          mcastaddr: undefined,
          mcastport: 5405,
          broadcast: false,
          ttl: 1,
        },
        ...declare({ ...this.settings, ...settings }),
      },
      ...(key && { key }),
    };
  }

  async open(): Promise<this> {
    await this.transport.open({
      received: (batch) => {
        this.onBatch(batch);
        for (let i = 0; i < batch.count; i++) {
          const offset = batch.offsets[i]!;
          this.frames.push(Buffer.from(batch.slab.bytes.subarray(offset, offset + batch.lengths[i]!)));
          this.senders.push(batch.senders![i]!);
        }
      },
      linkChanged: () => assert.fail('knet tells nobody of its links'),
    });
    return this;
  }

  /** Sends frames to all members. */
  broadcast(...frames: readonly Uint8Array[]): void {
    for (const bytes of frames) place(bytes, (...where) => this.transport.broadcast(...where));
    this.transport.flush();
  }

  unicast(to: NodeId, ...frames: readonly Uint8Array[]): boolean {
    let known = true;
    for (const bytes of frames) {
      place(bytes, (...where) => (known = this.transport.unicast(to, ...where) && known));
    }
    this.transport.flush();
    return known;
  }

  counter(name: string): number {
    const value = this.transport.counters().get(name);
    assert.ok(value !== undefined, `no counter ${name}`);
    return value;
  }

  /** The numbers of the frames received. */
  get numbers(): number[] {
    return this.frames.map((bytes) => bytes.readUInt32LE(13));
  }

  link(number = 0): LinkStatus {
    return this.transport.links().find(({ link }) => link === number)!;
  }

  peer(nodeId: NodeId, link = 0): PeerStatus {
    return this.link(link).peers!.find((peer) => peer.nodeId === nodeId)!;
  }

  /** Whether the node has a path to each other node. */
  get isConnected(): boolean {
    const others = this.members.filter(({ nodeId }) => nodeId !== this.nodeId);
    return others.every(({ nodeId }) =>
      this.transport.links().some(({ peers }) => peers!.some((peer) => peer.nodeId === nodeId && peer.up)),
    );
  }
}

/** Copies a frame into a slab and sends it. */
function place(bytes: Uint8Array, queue: (slab: Slab, offset: number, length: number) => void): void {
  if (position + bytes.length > pool.size) {
    slab.release();
    slab = pool.take();
    position = 0;
  }
  slab.bytes.set(bytes, position);
  queue(slab, position, bytes.length);
  position += bytes.length;
}

/** A Totem packet with a number, of 17 bytes or more. Its target is not set: the memory keeps its old content there. */
export function frame(number: number, size: number, target = 0xdeadbeef): Buffer {
  const bytes = Buffer.alloc(size, number % 251);
  bytes.writeUInt16LE(0xc070, 0);
  bytes[2] = 3;
  bytes.writeUInt32LE(target, 9);
  bytes.writeUInt32LE(number, 13);
  return bytes;
}
