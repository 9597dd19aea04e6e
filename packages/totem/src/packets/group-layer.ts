import type { NodeId } from '@coterie/contract';
import type { PacketQueue } from './packet-queue.js';

/**
 * The ring's interface to the process-group layer, which supplies the packets to send and receives the delivered ones.
 */
export interface GroupLayer {
  /** Closes the current packet, so that it can be sent at this token visit. */
  flush(): void;
  /** Whether the layer above is still synchronising the last ring. */
  readonly synchronising: boolean;
  /** The queue whose packets the token may send now. */
  readonly sendQueue: PacketQueue;
  /** Delivers the next packet in agreed order: `length` bytes at `offset`, without the ring's header. */
  deliver(from: NodeId, view: DataView, offset: number, length: number): void;
  /**
   * Called while a ring is installed. Packets queued from now on are sent first, until the layer above has
   * synchronised.
   */
  awaitSynchronised(): void;
  /**
   * Called when the old ring is closed. Messages of the new ring are reassembled separately from unfinished old ones.
   */
  transitional(): void;
  /** Forgets the unfinished messages of nodes that have left. */
  drop(left: readonly NodeId[]): void;
}
