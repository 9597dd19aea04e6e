import { encodeCrashLeave, type Join } from '../wire/join.js';
import type { RingContext } from './context.js';

/**
 * Gives the transport the LEAVE to send if this daemon dies. Call it only when the disk holds the ring sequence: the next daemon
 * then starts above that of the goodbye.
 */
export function prepareGoodbye({ me, ring, membership, ports }: RingContext): void {
  const alone = membership.newMembers.length < 2;
  ports.transport.prepareGoodbye?.(alone ? undefined : encodeCrashLeave(me, ring.sequence));
}

/** Is this the goodbye of a dead daemon whose node has left the ring already, or whose successor has been heard? */
export function isStaleGoodbye(r: RingContext, { systemFrom: from, ringSequence, crashed }: Join): boolean {
  if (!crashed) return false;
  const { proc, members } = r.membership;
  if (!proc.includes(from) || ringSequence < r.sequences.lastOf(from)) return true;
  return members.includes(from) && ringSequence < r.oldRing.sequence;
}
