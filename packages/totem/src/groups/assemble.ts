import type { NodeId } from '@coterie/contract';
import type { DropReason } from '../wire/drop-reason.js';
import { MAX_ASSEMBLY_SIZE, PG_HEADER_SIZE } from './layout.js';

/**
 * Receives each complete message, including its group prefix. `cut` is true if the message began on an earlier ring, so
 * that members which have joined since cannot read it.
 */
export type Assembled = (from: NodeId, bytes: DataView, offset: number, length: number, cut: boolean) => void;

/** The unfinished message of one sender. */
class Assembly {
  /** The fragment id that the sender's next packet must continue, or 0 if no message is unfinished. */
  fragment = 0;
  /** Whether the first fragment is missing, so that the rest is ignored. */
  broken = false;
  /** Whether the ring has changed since the message began. */
  cut = false;
  /** The bytes received so far. */
  length = 0;
  private bytes = new Uint8Array(0);
  view = new DataView(this.bytes.buffer);

  /** The caller makes sure that the message stays within MAX_ASSEMBLY_SIZE. */
  append(view: DataView, offset: number, length: number): void {
    const end = this.length + length;
    if (end > this.bytes.length) this.grow(end);
    this.bytes.set(new Uint8Array(view.buffer, view.byteOffset + offset, length), this.length);
    this.length = end;
  }

  /** Discards the message. @param more whether further fragments will arrive, and must be ignored */
  abandon(more: boolean): void {
    this.length = 0;
    this.cut = false;
    this.broken = more;
  }

  private grow(needed: number): void {
    const bytes = new Uint8Array(Math.min(Math.max(needed, 2 * this.bytes.length), MAX_ASSEMBLY_SIZE));
    bytes.set(this.bytes.subarray(0, this.length));
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }
}

/**
 * Reassembles and delivers the messages in the packets of the process-group layer, in agreed order.
 *
 * A node may join a ring while a member sends a message of several packets. The new node misses the beginning of that
 * message and cannot deliver it. It does deliver the messages that are packed after its end: the older members deliver
 * them too, and later messages may depend on them. corosync (totempg.c, totempg_deliver_fn) ignores everything from
 * that sender up to and including the next packet that ends with a whole message.
 */
export class Assembler {
  private readonly normal = new Map<NodeId, Assembly>();
  private readonly trans = new Map<NodeId, Assembly>();
  private active = this.normal;

  constructor(private readonly deliver: Assembled) {}

  /**
   * Processes a packet of `length` bytes at `offset`. Returns a drop reason if it ignores the packet, or the unfinished
   * message that the packet continues.
   */
  receive(from: NodeId, view: DataView, offset: number, length: number): DropReason | undefined {
    if (length < PG_HEADER_SIZE) return 'pg_short';
    const fragmented = view.getUint8(offset + 4);
    const continuation = view.getUint8(offset + 5);
    const count = view.getUint16(offset + 6, true);
    const head = PG_HEADER_SIZE + 2 * count;
    // corosync ignores packets with wrong lengths and leaves the sender's unfinished message as it was.
    if (length < head || length !== head + sumOfLengths(view, offset, count)) return 'pg_lengths';

    const assembly = this.assemblyOf(from);
    const first = count > 0 ? view.getUint16(offset + PG_HEADER_SIZE, true) : 0;
    const reason = faultOf(assembly, continuation, count, first);
    if (reason !== undefined) assembly.abandon(count > 0 ? continuation !== 0 : fragmented !== 0);
    assembly.fragment = fragmented;
    this.takeParts(from, assembly, view, offset, fragmented === 0 ? count : count - 1, count);
    return reason;
  }

  /** Switches to separate reassembly buffers from the transitional configuration until the end of synchronisation. */
  useTransSet(trans: boolean): void {
    this.active = trans ? this.trans : this.normal;
  }

  /** Marks all unfinished messages as cut by a configuration change. */
  cutUnfinished(): void {
    for (const assembly of this.normal.values()) assembly.cut = assembly.length > 0;
  }

  /**
   * Returns the received part of the unfinished message of `from`, if any. It is valid until that node's next packet.
   */
  beginning(from: NodeId): Uint8Array | undefined {
    const assembly = this.normal.get(from);
    if (assembly === undefined || assembly.length === 0) return undefined;
    return new Uint8Array(assembly.view.buffer, 0, assembly.length);
  }

  /** Forgets the unfinished messages of nodes that have left. */
  forget(left: readonly NodeId[]): void {
    for (const id of left) {
      this.normal.delete(id);
      this.trans.delete(id);
    }
  }

  private assemblyOf(from: NodeId): Assembly {
    let assembly = this.active.get(from);
    if (assembly === undefined) {
      assembly = new Assembly();
      this.active.set(from, assembly);
    }
    return assembly;
  }

  /**
   * Processes `count` parts, of which the first `whole` each complete a message. A further part begins or continues
   * one.
   */
  private takeParts(
    from: NodeId,
    assembly: Assembly,
    view: DataView,
    offset: number,
    whole: number,
    count: number,
  ): void {
    let at = offset + PG_HEADER_SIZE + 2 * count;
    for (let i = 0; i < count; i++) {
      const size = view.getUint16(offset + PG_HEADER_SIZE + 2 * i, true);
      if (i === 0 && assembly.broken) {
        assembly.broken = whole === 0;
      } else if (i >= whole) {
        assembly.append(view, at, size);
      } else if (assembly.length === 0) {
        this.deliver(from, view, at, size, false);
      } else {
        assembly.append(view, at, size);
        this.deliver(from, assembly.view, 0, assembly.length, assembly.cut);
        assembly.length = 0;
        assembly.cut = false;
      }
      at += size;
    }
  }
}

function sumOfLengths(view: DataView, offset: number, count: number): number {
  let sum = 0;
  for (let i = 0; i < count; i++) sum += view.getUint16(offset + PG_HEADER_SIZE + 2 * i, true);
  return sum;
}

/** Returns the reason to discard the unfinished message, if any. @param first the size of the first part in bytes */
function faultOf(
  assembly: Assembly,
  continuation: number,
  count: number,
  first: number,
): DropReason | undefined {
  if (count === 0) return 'pg_count';
  if (continuation !== assembly.fragment) return 'pg_continuation';
  if (assembly.broken) return 'pg_throwing_away';
  if (assembly.length + first > MAX_ASSEMBLY_SIZE) return 'pg_too_long';
  return undefined;
}
