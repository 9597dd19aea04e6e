/* All nodes have to agree on these times, so they are no settings. docs/internals/keeper.md has the argument. */
import type { FailureTimeouts } from '@coterie/sdk';

/** The longest time from the warning signal to SIGKILL, for a singleton that has lost its lock or its daemon. */
export const GRACE_MS = 400;
/** The lease while the others may evict this node at any moment. */
const MIN_LEASE_MS = 500;
const MARGIN_MS = 100;
/** The time from a grant to the start, unless the predecessor has confirmed its end. */
export const TAKEOVER_DELAY_MS = MIN_LEASE_MS + GRACE_MS + MARGIN_MS;

/** @param silence milliseconds since the token has last been known to visit this node */
export function leaseDuration({ token, consensus }: FailureTimeouts, silence: number): number {
  return Math.max(MIN_LEASE_MS, Math.min(consensus, token + consensus - silence));
}
