import type { Family } from './resolve.js';

/** The limited broadcast address. `broadcast: yes` uses it instead of a group. */
export const BROADCAST_ADDRESS = '255.255.255.255';

/**
 * The multicast group of a cluster that configures none. It follows from the cluster's name (coroparse's
 * get_cluster_mcast_addr, with its modulus of 255), so two clusters may get the same one.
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
