import type { NodeId, PacketBatch, Slab } from '@coterie/sdk';
import type { Drops } from './drops.js';
import type { Keys } from './keys.js';
import type { Link } from './link.js';
import {
  DataField,
  faultOf,
  isRegular,
  linkOf,
  PacketKind,
  pingedAt,
  pingNumber,
  probedSize,
  readU16,
  senderOf,
} from './packet.js';
import type { Peers } from './peers.js';
import { sharesAddress } from './status.js';
import type { Signals } from './signals.js';

/** Dispatches the packets that arrive over the links. */
export class Reception {
  /** The listed nodes that have announced another cluster name. */
  readonly foreigners = new Set<NodeId>();
  private signalled = false;

  constructor(
    private readonly peers: Peers,
    private readonly keys: Keys,
    private readonly signals: Signals,
    private readonly drops: Drops,
    /** Processes a greeting. Returns false if this node does not expect any, or if it is malformed. */
    private readonly greeted: (link: Link, packet: Uint8Array) => boolean,
  ) {}

  /** Processes a batch of packets. Returns true if one of them may have changed the state of a path. */
  take(link: Link, batch: PacketBatch, now: number): boolean {
    const { slab, count, offsets, lengths, senders } = batch;
    this.signalled = false;
    this.keys.open(slab.bytes, batch as PacketBatch & { count: number });
    for (let i = 0; i < count; i++) {
      const address = senders?.[i] ?? 0;
      if (lengths[i] === 0) this.dropUnopened(link, address, now, 'rx_dropped.seal');
      else this.packet(link, slab, offsets[i]!, lengths[i]!, address, now);
    }
    return this.signalled;
  }

  /**
   * @param address the node that the source address of the packet belongs to; 0 if it is not known or several share it
   */
  private packet(link: Link, slab: Slab, offset: number, length: number, address: number, now: number): void {
    const { bytes } = slab;
    const fault = faultOf(bytes, offset, length);
    // Without a key, sealed packets look as if they had another version.
    if (fault === 'version') return this.dropUnopened(link, address, now, 'rx_dropped.version');
    const isGreeting = fault === 'kind' && bytes[offset + 1] === PacketKind.greeting;
    if (isGreeting && this.greeted(link, bytes.subarray(offset, offset + length))) return;
    if (fault !== undefined) return this.drops.add(`rx_dropped.${fault}`);
    const sender = senderOf(bytes, offset);
    const peer = this.peers.get(sender);
    if (peer === undefined) return this.drops.add('rx_dropped.node');
    if (address !== 0 && address !== sender) return this.drops.add('rx_dropped.source');
    const path = peer.paths.get(link.number);
    if (path === undefined || path.target < 0) return this.drops.add('rx_dropped.source');
    const kind = bytes[offset + 1]!;
    path.traffic.received.add(kind, 1, length);
    if (kind === PacketKind.data) {
      peer.dataReceived(path, readU16(bytes, offset + DataField.number));
      path.dataReceived(now);
      return peer.frames.take(slab, offset, length);
    }
    if (linkOf(bytes, offset) !== link.number) return this.drops.add('rx_dropped.link');
    this.signalled = true;
    switch (kind) {
      case PacketKind.ping:
        if (this.signals.isForeign(bytes, offset)) {
          this.foreigners.add(sender);
          return this.drops.add('rx_dropped.node');
        }
        this.signals.answerPing(path, bytes, offset);
        path.pingReceived(now);
        return peer.numberReceived(path, pingNumber(bytes, offset), isRegular(bytes, offset));
      case PacketKind.pong:
        if (!path.pongReceived(now, pingedAt(bytes, offset))) this.drops.add('rx_dropped.stale_pong');
        return;
      case PacketKind.probe:
        return this.signals.answerProbe(path, bytes, offset);
      default:
        return path.probeAnswered(now, probedSize(bytes, offset));
    }
  }

  private dropUnopened(
    link: Link,
    address: number,
    now: number,
    reason: 'rx_dropped.seal' | 'rx_dropped.version',
  ): void {
    this.drops.add(reason);
    const path = this.peers.get(address)?.paths.get(link.number);
    if (path) path.lastUnopened = now;
    else if (address === 0 && link.totem.blockUnlistedIps) this.suspectSharedAddress(link, now);
  }

  /**
   * The packet has come from an address that several nodes share, as on a developer's machine. Its sender is among those
   * that do not answer. While earlier suspects explain such packets, a node that stops later is not added to them.
   */
  private suspectSharedAddress(link: Link, now: number): void {
    const silent = this.peers.paths().filter((path) => path.link === link && !path.up && sharesAddress(path));
    const known = silent.filter(
      ({ lastUnopened, pings }) =>
        lastUnopened > Math.max(pings.lastPong ?? -Infinity, now - 2 * link.settings.pingTimeout),
    );
    for (const path of known.length > 0 ? known : silent) path.lastUnopened = now;
  }
}
