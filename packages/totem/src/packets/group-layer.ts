import type { NodeId } from '@coterie/contract';
import type { PacketQueue } from './packet-queue.js';

/** The process-group layer as the ring sees it: it has the packets to send, and takes the received ones. */
export interface GroupLayer {
  /** Closes the packet that is being filled, so that it can be sent at this visit of the token. */
  flush(): void;
  /** The layer above has not yet synchronised the last ring. */
  readonly synchronising: boolean;
  /** The queue whose packets the token may send now. */
  readonly sendQueue: PacketQueue;
  /** Takes the next packet in the agreed order: `length` bytes at `offset`, without the ring's header. */
  deliver(from: NodeId, view: DataView, offset: number, length: number): void;
  /** A ring is being installed: the packets queued from now on go first, until the layer above has synchronised. */
  awaitSynchronised(): void;
  /** The old ring is closed: messages of the new one are assembled apart from its unfinished messages. */
  transitional(): void;
  /** Forgets the unfinished messages of nodes that have left. */
  drop(left: readonly NodeId[]): void;
}
