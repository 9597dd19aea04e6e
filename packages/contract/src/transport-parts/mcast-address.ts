import type { Family } from './resolve.js';

/** The limited broadcast address. With `broadcast: yes`, it is used instead of a multicast group. */
export const BROADCAST_ADDRESS = '255.255.255.255';

/**
 * Returns the multicast group for a cluster that does not configure one. The address is derived from the cluster's
 * name, so two clusters may receive the same address. The calculation matches `get_cluster_mcast_addr` in corosync's
 * coroparse, including its modulus of 255.
 */
export function automaticGroup(clusterName: string, family: Family): string {
  let id = 0;
  // These are C's `char`, which is signed on x86.
  for (const byte of Buffer.from(clusterName)) id = (id * 2 + ((byte << 24) >> 24)) & 0xffff;
  return family === 4 ? `239.192.${id >> 8}.${id % 255}` : `ff15::${id.toString(16)}`;
}

export function isGroup(address: string, family: Family): boolean {
  if (family === 6) return /^ff/i.test(address);
  const first = Number.parseInt(address, 10);
  return first >= 224 && first <= 239;
}
