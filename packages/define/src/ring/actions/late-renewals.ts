import type { Lease } from '../../storage/action-rows.js';

/** A node renews a lease this long before it expires, so that the renewal can reach the other members. */
export const LEASE_MARGIN_MS = 10_000;
const CHECK_INTERVAL_MS = 1000;
const MAX_CHECKS = LEASE_MARGIN_MS / CHECK_INTERVAL_MS;

/**
 * Measures for how long another member has failed to renew a lease although it could have. The engine's time does not
 * tell, because it also passes while the ring stalls or the disks are full. So this node checks a late lease once a
 * second, in a record of its own, and counts the checks. A time without records, however long, counts as one second.
 */
export class LateRenewals {
  private readonly checks = new Map<string, { readonly count: number; readonly at: number }>();

  /** Returns when the next check of the lease is due. */
  nextCheckOf(lease: Lease): number {
    return (this.checks.get(keyOf(lease))?.at ?? lease.expires - LEASE_MARGIN_MS) + CHECK_INTERVAL_MS;
  }

  /** Counts a check that is due. Returns whether the holder has used up its margin. */
  check(lease: Lease, now: number): boolean {
    const count = (this.checks.get(keyOf(lease))?.count ?? 0) + 1;
    this.checks.set(keyOf(lease), { count, at: now });
    return count >= MAX_CHECKS;
  }

  /** Forgets the checks of leases that have been renewed or have ended. */
  retain(leases: () => readonly Lease[]): void {
    if (this.checks.size === 0) return;
    const current = new Set(leases().map(keyOf));
    for (const key of this.checks.keys()) if (!current.has(key)) this.checks.delete(key);
  }
}

function keyOf({ timer, expires }: Lease): string {
  return `${timer} ${expires}`;
}
