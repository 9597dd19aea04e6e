import type { NodeId } from '@coterie/sdk';
import { checksum } from './checksum.js';

/** Bytes of the packet header in which transports may write the receiver. */
const TARGET = [9, 13] as const;
/** Above the ids of nodes that transports with sockets know. */
const NODES = 2 ** 16;

/** Checks that every packet that a transport delivers was really sent, and has arrived whole and unchanged. */
export class Frames {
  /**
   * The number of duplicate packets delivered. A transport may duplicate packets, but should not do so while its links
   * are stable.
   */
  doubles = 0;
  /** By checksum, and by that and the receiver. */
  private readonly sent = new Map<number, number>();
  private readonly come = new Map<number, number>();

  /** @param foreign called for a packet that was delivered but never sent */
  constructor(private readonly foreign: (what: string) => void) {}

  send(from: NodeId, bytes: Uint8Array): void {
    count(this.sent, keyOf(from, bytes));
  }

  receive(from: NodeId, to: NodeId, bytes: Uint8Array): void {
    const key = keyOf(from, bytes);
    const sent = this.sent.get(key);
    if (sent === undefined) {
      this.foreign(`node ${to} got ${bytes.length} bytes from node ${from} that were never sent so`);
      return;
    }
    if (count(this.come, key * NODES + to) > sent) this.doubles++;
  }
}

function keyOf(from: NodeId, bytes: Uint8Array): number {
  const head = checksum(bytes, 0, Math.min(bytes.length, TARGET[0]), from);
  return checksum(bytes, TARGET[1], bytes.length, head);
}

function count(map: Map<number, number>, key: number): number {
  const now = (map.get(key) ?? 0) + 1;
  map.set(key, now);
  return now;
}
