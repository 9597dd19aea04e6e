import { isIP } from 'node:net';
import type { TotemTransportSettings } from '../ports/transport.js';
import { hostNames } from './host-names.js';

export type Family = 4 | 6;

/** Resolves a host name to an IP address of the given family. Rejects if the name has no such address. */
export type Resolve = (name: string, family: Family) => Promise<string>;

/**
 * Resolves a host name by querying only the given address family. To choose addresses as corosync does, use `Resolver`
 * instead.
 */
export const resolveByHost: Resolve = async (name, family) => {
  const keepAlive = setInterval(() => undefined, 60_000);
  try {
    return (await hostNames.lookUp(name, `ipv${family}`).addresses)[0]!;
  } finally {
    clearInterval(keepAlive);
  }
};

export const families: Readonly<Record<TotemTransportSettings['ipVersion'], readonly Family[]>> = {
  ipv4: [4],
  ipv6: [6],
  'ipv4-6': [4, 6],
  'ipv6-4': [6, 4],
};

/**
 * Resolves this node's address, which determines the ring's address family. It uses the first family in `ip_version`
 * for which the name has an address. Resolves with undefined if there is no such family.
 */
export async function resolveOwn(
  name: string,
  version: TotemTransportSettings['ipVersion'],
  resolve: Resolve,
): Promise<{ address: string; family: Family } | undefined> {
  for (const family of families[version]) {
    if (isIP(name) === family) return { address: name, family };
    if (isIP(name) !== 0) continue;
    try {
      return { address: await resolve(name, family), family };
    } catch {
      // Try the next family.
    }
  }
  return undefined;
}
