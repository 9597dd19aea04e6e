import type { NodeId } from '@coterie/contract';
import { decodeDirectAck, DIRECT_ACK_SIZE, DirectAck, encodeDirectAck } from '../wire/direct-ack.js';
import { decodeMergeDetect } from '../wire/merge-detect.js';
import { seqLt } from '../wire/sequence.js';
import type { RingContext } from './context.js';

/**
 * Finds out which messages are stable. The token takes two rotations to show that, and acknowledgements outside the
 * order take one round trip. They are never retransmitted, because the token carries the same information later.
 */
export class DirectAcks {
  private readonly packet = new DirectAck();
  /** The layer above knows that every member has the messages up to here. */
  private stable = 0;
  /** The members that have acknowledged beyond {@link stable}. */
  private readonly ahead = new Map<NodeId, number>();
  /** The senders that get an acknowledgement with the next batch of packets. */
  private readonly due: NodeId[] = [];

  constructor(private readonly r: RingContext) {}

  beginRing(): void {
    this.stable = this.r.order.queue.released;
    this.ahead.clear();
  }

  /** Records that every member has the messages up to this number, and that this node has delivered them. */
  reached(seq: number): void {
    const { r, ahead } = this;
    if (!seqLt(this.stable, seq)) return;
    this.stable = seq;
    if (ahead.size > 0)
      for (const node of ahead.keys()) if (!seqLt(seq, ahead.get(node)!)) ahead.delete(node);
    r.ports.observer?.stable?.(r.ring, seq);
    r.upcalls.stable?.(seq);
  }

  acknowledge(sender: NodeId): void {
    if (this.r.extended && sender !== this.r.me && !this.due.includes(sender)) this.due.push(sender);
  }

  flush(): void {
    const { r, due } = this;
    if (due.length === 0) return;
    if (r.extended) {
      const length = this.encode(0, 0);
      for (const sender of due) r.ports.transport.unicast(sender, r.arena.slab, r.arena.offset, length);
    }
    due.length = 0;
  }

  broadcastStored(service: number, position: number): void {
    if (this.r.membership.members.length > 1) this.r.broadcast(this.encode(service, position));
  }

  receive(view: DataView, offset: number, length: number): void {
    const { r, packet } = this;
    const reason = decodeMergeDetect(view, offset, length, packet);
    if (reason !== undefined) return r.counters.drop(reason);
    const { nodeId: from, representative, ringSequence } = packet;
    const ours = representative === r.ring.representative && ringSequence === r.ring.sequence;
    if (!ours || !r.extended || from === r.me) return;
    decodeDirectAck(view, offset, packet);
    const { delivered, service, position } = packet;
    if (position < 0 || !r.membership.members.includes(from)) return r.counters.drop('direct_ack');
    if (seqLt(this.ahead.get(from) ?? this.stable, delivered) && r.order.queue.inWindow(delivered))
      this.advance(from, delivered);
    if (service !== 0) r.upcalls.stored?.(from, service, position);
  }

  private advance(member: NodeId, delivered: number): void {
    const { r, ahead } = this;
    if (ahead.set(member, delivered).size < r.membership.members.length - 1) return;
    let lowest = r.order.highDelivered;
    for (const seq of ahead.values()) if (seqLt(seq, lowest)) lowest = seq;
    this.reached(lowest);
  }

  private encode(service: number, position: number): number {
    const { r, packet } = this;
    packet.nodeId = packet.systemFrom = r.me;
    packet.representative = r.ring.representative;
    packet.ringSequence = r.ring.sequence;
    packet.delivered = r.order.highDelivered;
    packet.service = service;
    packet.position = position;
    r.arena.reserve(DIRECT_ACK_SIZE);
    return encodeDirectAck(packet, r.arena.slab.view, r.arena.offset);
  }
}
