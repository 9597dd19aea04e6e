import type { NodeId } from '@coterie/sdk';
import type { Keys } from './keys.js';
import type { Outbox } from './outbox.js';
import { PING_SIZE, PROBE_SIZE, tagOf, writeTag, writeAnswer, writePing, writeProbe } from './packet.js';
import type { Path } from './path.js';
import { ProbeTag } from './segmentation.js';

const IP_HEADER = { 4: 20, 6: 40 } as const;
const UDP_HEADER = 8;

/** Writes the control packets of links: pings, MTU probes, and the answers to both. */
export class Signals {
  constructor(
    private readonly ownId: NodeId,
    private readonly outbox: Outbox,
    private readonly keys: Keys,
    /** Has the number of the newest frame. */
    private readonly frames: { readonly number: number },
    /** The tag of this node's cluster, or undefined if it does not compare cluster names. */
    private readonly tag: number | undefined,
  ) {}

  ping(path: Path, now: number, regular: boolean): void {
    const offset = this.outbox.add(path.route, PING_SIZE);
    const { bytes } = this.outbox;
    writePing(bytes, offset, this.ownId, path.link.number, now, this.frames.number, regular);
    if (this.tag !== undefined) writeTag(bytes, offset, this.tag);
  }

  /**
   * Whether a ping comes from a node of another cluster. Without an answer its link stays down, so it sends nothing
   * else.
   */
  isForeign(bytes: Uint8Array, offset: number): boolean {
    return this.tag !== undefined && (tagOf(bytes, offset) ?? this.tag) !== this.tag;
  }

  /**
   * Sends a probe that fills an IP packet of `size` bytes. Returns false if the system refuses it as too long for the
   * interface.
   */
  probe(path: Path, size: number): boolean {
    this.outbox.flush();
    return this.sendProbes(path, size, size, 1);
  }

  /** Sends a round of the segmentation check, in IP packets of `size` bytes. */
  probeSegmentation(path: Path, size: number): void {
    this.outbox.flush();
    path.link.segmentation.force(() => this.sendProbes(path, size, ProbeTag.segmented, 2));
    this.sendProbes(path, size, ProbeTag.control, 1);
  }

  answerPing(path: Path, bytes: Uint8Array, offset: number): void {
    this.answer(path, bytes, offset, PING_SIZE);
  }

  answerProbe(path: Path, bytes: Uint8Array, offset: number): void {
    // The reply is sent separately. If this node's segmented sends are lost, pongs must still arrive, and the member
    // must not blame its own sends.
    this.outbox.flush();
    this.answer(path, bytes, offset, PROBE_SIZE);
    this.outbox.flush();
  }

  /** The largest size in bytes of a packet that fits, when sealed, into an IP packet of `size` bytes. */
  contentOf(path: Path, size: number): number {
    return this.keys.contentOf(size - headers(path));
  }

  /** The size in bytes of the largest IP packet within `size` that a sealed packet can fill. */
  largestWithin(path: Path, size: number): number {
    return this.keys.largestWithin(size - headers(path)) + headers(path);
  }

  /** @param echo the number that the replies return */
  private sendProbes(path: Path, size: number, echo: number, count: number): boolean {
    const { outbox } = this;
    const length = this.contentOf(path, size);
    for (let i = 0; i < count; i++) {
      const offset = outbox.add(path.route, length);
      writeProbe(outbox.bytes, offset, this.ownId, path.link.number, echo, length);
    }
    return path.link.probe(() => outbox.flush());
  }

  private answer(path: Path, bytes: Uint8Array, offset: number, length: number): void {
    const place = this.outbox.add(path.route, length);
    writeAnswer(this.outbox.bytes, place, this.ownId, bytes, offset, length);
  }
}

/** The size in bytes of the IP and UDP headers. */
function headers({ link }: Path): number {
  return IP_HEADER[link.family] + UDP_HEADER;
}
