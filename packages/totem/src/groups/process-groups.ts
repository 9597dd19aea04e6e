import type { NodeId, SlabPool } from '@coterie/contract';
import type { Deliver } from '../evs.js';
import type { GroupLayer } from '../packets/group-layer.js';
import { PacketQueue, PacketRef } from '../packets/packet-queue.js';
import { Assembler } from './assemble.js';
import { CutMessage } from './cut-message.js';
import { Groups } from './groups.js';
import { Packer } from './pack.js';

/** The capacity of a send queue: four messages of the maximum size (corosync: MESSAGE_QUEUE_MAX). */
const QUEUED_BYTES = 4 * 1024 * 1024;

/** The process-group layer (totempg), which packs messages into the ring's packets and unpacks them. */
export class ProcessGroups implements GroupLayer {
  /** Ordinary messages. */
  readonly normal: PacketQueue;
  /** Synchronisation messages, which are sent first on a new ring. */
  readonly trans: PacketQueue;
  /** Called for each packet or message that is dropped. */
  onDrop: (reason: string) => void = () => undefined;
  synchronising = true;
  private readonly groups = new Groups();
  private readonly packer: Packer;
  private readonly assembler: Assembler;
  private readonly packet = new PacketRef();
  private readonly cutMessage: CutMessage;

  constructor(me: NodeId, netMtu: number, pool: SlabPool) {
    const packets = Math.floor(QUEUED_BYTES / netMtu);
    // The ring often changes while this queue is full, and unsent synchronisation messages are then appended to it.
    this.normal = new PacketQueue(packets, packets);
    this.trans = new PacketQueue(packets);
    this.packer = new Packer(netMtu, pool, this.normal, this.trans);
    this.packer.useTransQueue(true);
    this.assembler = new Assembler((from, view, offset, length, cut) => {
      if (cut && from === me) this.cutMessage.ended();
      const reason = this.groups.dispatch(from, view, offset, length, cut);
      if (reason !== undefined) this.onDrop(reason);
    });
    this.cutMessage = new CutMessage(netMtu, pool, this.normal, () => this.assembler.beginning(me));
  }

  join(group: string, deliver: Deliver, complete?: boolean): void {
    this.groups.join(group, deliver, complete);
  }

  /** Returns false and queues nothing if the queue is full (backpressure). */
  multicast(group: string, header: Uint8Array, tail: Uint8Array | undefined, safe = false): boolean {
    return this.packer.add(this.groups.prefix(group), header, tail, safe);
  }

  room(bytes: number): boolean {
    return this.packer.room(bytes);
  }

  get sendQueue(): PacketQueue {
    return this.synchronising ? this.trans : this.normal;
  }

  flush(): void {
    this.packer.flush();
  }

  deliver(from: NodeId, view: DataView, offset: number, length: number): void {
    const reason = this.assembler.receive(from, view, offset, length);
    if (reason !== undefined) this.onDrop(reason);
  }

  awaitSynchronised(): void {
    this.synchronising = true;
    this.packer.useTransQueue(true);
    this.packer.isolateEnd();
  }

  transitional(): void {
    this.assembler.useTransSet(true);
  }

  drop(left: readonly NodeId[]): void {
    this.assembler.forget(left);
  }

  contributed(): void {
    this.packer.useTransQueue(false);
  }

  /**
   * Called when synchronisation has finished. If no member had a service to synchronise, there was no barrier, and
   * messages may remain in the transitional queue. They are appended to the ordinary ones.
   */
  synchronised(): void {
    this.synchronising = false;
    this.packer.useTransQueue(false);
    this.assembler.useTransSet(false);
    while (this.trans.shift(this.packet)) {
      const { slab, offset, length } = this.packet;
      if (!this.normal.push(slab!, offset, length)) slab!.release();
    }
    this.assembler.cutUnfinished();
    this.cutMessage.ringChanged((message) => this.groups.isForComplete(message));
  }
}
