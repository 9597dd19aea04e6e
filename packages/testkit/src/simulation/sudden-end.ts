import type { Slab, Transport } from '@coterie/sdk';
import { PacketType } from '@coterie/totem/internal';

const TYPE_OFFSET = 3;

/**
 * Milliseconds from the death of a daemon until its companion sends. Unlike a real one, it does not hold the port
 * meanwhile.
 */
export const GOODBYE_TIME = 1;

/**
 * Ends a process after it has forwarded a token, but before it has sent the messages that directly follow the token.
 */
export class SuddenEnd {
  /** The callback that ends the process at that point. If undefined, the process continues. */
  due: (() => void) | undefined;

  /** Intercepts the packets that the ring passes to this transport, in order to detect that point. */
  watch(transport: Transport): void {
    const { broadcast, unicast, flush } = transport;
    let tokenQueued = false;
    transport.unicast = (member, slab, offset, length) => {
      tokenQueued ||= typeOf(slab, offset) === PacketType.orfToken;
      return unicast.call(transport, member, slab, offset, length);
    };
    transport.broadcast = (slab, offset, length) => {
      if (tokenQueued && this.due !== undefined && typeOf(slab, offset) === PacketType.mcast) {
        flush.call(transport);
        this.due();
      } else broadcast.call(transport, slab, offset, length);
    };
    transport.flush = () => {
      tokenQueued = false;
      flush.call(transport);
    };
  }
}

function typeOf({ bytes }: Slab, offset: number): number {
  return bytes[offset + TYPE_OFFSET]!;
}
