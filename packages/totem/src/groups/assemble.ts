import type { NodeId } from '@coterie/contract';
import type { DropReason } from '../wire/drop-reason.js';
import { MAX_ASSEMBLY_SIZE, PG_HEADER_SIZE } from './layout.js';

/**
 * Gets each whole message, group prefix included. `cut`: the message began on an earlier ring, so that members which have joined
 * since then cannot read it.
 */
export type Assembled = (from: NodeId, bytes: DataView, offset: number, length: number, cut: boolean) => void;

/** The unfinished message of one sender. */
class Assembly {
  /** The id that the sender's next packet must continue; 0 if there is no unfinished message. */
  fragment = 0;
  /** The beginning of the message is missing, so the rest of it is ignored. */
  broken = false;
  /** The ring has changed since the message began. */
  cut = false;
  /** The bytes of the message so far. */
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

  /** Forgets the message. @param more the rest of it is still to come, and has to be ignored */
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
 * Takes the packets of the process-group layer, in the order of the ring, and delivers the messages in them.
 *
 * A node may join a ring while a member sends a message of several packets. The new node misses the beginning of that
 * message and cannot deliver it. It does deliver the messages that are packed behind its end: the older members deliver them
 * too, and later messages may depend on them. corosync (totempg.c, totempg_deliver_fn) ignores everything from that sender
 * up to and including the next packet that ends with a whole message.
 */
export class Assembler {
  private readonly normal = new Map<NodeId, Assembly>();
  private readonly trans = new Map<NodeId, Assembly>();
  private active = this.normal;

  constructor(private readonly deliver: Assembled) {}

  /**
   * Takes a packet that `from` has sent: `length` bytes at `offset`. If it ignores the packet, or the unfinished message that
   * the packet continues, it returns the reason.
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

  /** From the transitional configuration until the end of synchronisation: keeps messages apart from the unfinished ones. */
  useTransSet(trans: boolean): void {
    this.active = trans ? this.trans : this.normal;
  }

  /** The ring has changed: notes for all unfinished messages that it has cut them. */
  cutUnfinished(): void {
    for (const assembly of this.normal.values()) assembly.cut = assembly.length > 0;
  }

  /** The bytes that have come of the unfinished message of `from`, if it has one. They are valid until its next packet. */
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

  /** Of `count` parts the first `whole` complete a message each. If there is one more, it begins or continues a message. */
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

/** The reason to ignore the unfinished message. @param first the size in bytes of the first part */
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
