import { once } from 'node:events';
import { definePlugin, inject, TransportContext } from '@coterie/sdk';
import type { LinkStatus, Member, NodeId, Slab, Transport, TransportEvents } from '@coterie/sdk';
import { SelfDelivery } from '@coterie/sdk/transport';
import { Batches } from './batch.js';
import { Keys } from './keys.js';
import { frameOf, Listener } from './listener.js';
import { Peer } from './peer.js';

/** The interval in milliseconds between heartbeats, and between attempts to connect or to listen. */
const TICK_MS = 250;
const LEAVE_TIMEOUT_MS = 1000;

/** Sends packets to each of the other nodes over a TLS connection that is authenticated with the cluster key. */
export class TlsTransport implements Transport {
  readonly keyChange: Keys;
  private readonly own: Member;
  private readonly listener: Listener;
  private readonly peers = new Map<NodeId, Peer>();
  private readonly self = new SelfDelivery((batch) => this.events?.received(batch));
  private readonly counts = { rx_packets: 0, 'rx_dropped.unlisted': 0, tx_packets: 0, tx_dropped: 0 };
  /** The ring's callbacks. This is undefined before `open` and after `close`. */
  private events: TransportEvents | undefined;
  private timer: NodeJS.Timeout | undefined;
  private binding: Promise<unknown> | undefined;
  private error: NodeJS.ErrnoException | undefined;

  constructor(@inject(TransportContext) private context: TransportContext) {
    const batches = new Batches(context.totem.netmtu);
    this.own = context.members.find(({ nodeId }) => nodeId === context.nodeId)!;
    this.keyChange = new Keys(context, () => this.tick());
    this.listener = new Listener(context.nodeId, this.keyChange, (packet, sender) => {
      const refused = this.context.totem.blockUnlistedIps && !this.peers.has(sender);
      this.counts[refused ? 'rx_dropped.unlisted' : 'rx_packets']++;
      if (!refused && this.events) batches.deliver(packet, sender, this.events);
    });
    this.listener.server.on('error', (error) => (this.error = error));
    this.setMembers(context.members);
  }

  async open(events: TransportEvents): Promise<void> {
    if (!this.keyChange.current)
      throw new Error('transport tls needs a key: set crypto_cipher and crypto_hash');
    this.events = events;
    this.timer = setInterval(() => this.tick(), TICK_MS);
    this.tick();
    await this.binding;
    // Any other error means that this machine does not have the node's address yet, so `tick` keeps trying.
    if (this.error?.code !== 'EADDRINUSE' && this.error?.code !== 'EACCES') return;
    await this.close();
    throw this.error;
  }

  broadcast(slab: Slab, offset: number, length: number): void {
    this.send(this.peers.values(), slab.bytes.subarray(offset, offset + length));
  }

  unicast(to: NodeId, slab: Slab, offset: number, length: number): boolean {
    const peer = this.peers.get(to);
    if (peer) this.send([peer], slab.bytes.subarray(offset, offset + length));
    else if (to === this.own.nodeId) this.self.push(slab, offset, length);
    return peer !== undefined || to === this.own.nodeId;
  }

  flush(): void {
    this.self.flush();
    for (const peer of this.peers.values()) peer.flush();
  }

  /** Does nothing, because Node.js cannot read from a socket synchronously. */
  drain(): void {}

  setMembers(members: readonly Member[]): void {
    const old = new Map(this.peers);
    this.peers.clear();
    for (const member of members.filter(({ nodeId }) => nodeId !== this.own.nodeId)) {
      const { nodeId, address } = member;
      const [peer, port] = [old.get(nodeId), this.portOf(member)];
      const stays = peer?.address === address && peer.port === port && old.delete(nodeId);
      this.peers.set(nodeId, stays ? peer : new Peer(nodeId, address, port));
    }
    for (const peer of old.values()) void peer.close(0);
  }

  reconfigure(context: TransportContext): void {
    this.context = context;
    this.keyChange.learn(context);
  }

  links(): readonly LinkStatus[] {
    const up = this.listener.server.listening;
    const reason = up ? undefined : (this.error?.message ?? 'it is closed');
    const peers = Array.from(this.peers.values(), (peer) => peer.status());
    return [{ link: 0, address: this.own.address, up, reason, peers }];
  }

  counters(): ReadonlyMap<string, number> {
    return new Map(Object.entries(this.counts));
  }

  async close(): Promise<void> {
    this.events = undefined;
    clearInterval(this.timer);
    this.self.clear();
    await Promise.all([
      this.binding,
      ...Array.from(this.peers.values(), (peer) => peer.close(LEAVE_TIMEOUT_MS)),
    ]);
    await this.listener.close();
  }

  private send(peers: Iterable<Peer>, packet: Uint8Array): void {
    const frame = frameOf(packet);
    for (const peer of peers) this.counts[peer.push(frame) ? 'tx_packets' : 'tx_dropped']++;
  }

  private tick(): void {
    if (this.events === undefined) return;
    const { server } = this.listener;
    if (!server.listening)
      this.binding ??= once(server.listen(this.portOf(this.own), this.own.address), 'listening')
        .catch(() => undefined)
        .finally(() => (this.binding = undefined));
    this.listener.tick();
    for (const peer of this.peers.values()) peer.tick(this.own.nodeId, this.keyChange.current!);
  }

  private portOf({ port }: Member): number {
    return port || this.context.totem.interface.mcastport;
  }
}

export const plugin = definePlugin({ transports: { tls: TlsTransport } });
