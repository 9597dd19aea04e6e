import { isIP } from 'node:net';
import type { TotemTransportSettings } from '../ports/transport.js';
import { hostNames } from './host-names.js';

export type Family = 4 | 6;

/** Finds an IP address of the family for a name. Rejects if there is none. */
export type Resolve = (name: string, family: Family) => Promise<string>;

/** Queries one family only. `Resolver` chooses addresses as corosync does. */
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
 * Finds this node's address, which decides the ring's address family: the first family of `ip_version` in which the
 * name has an address. Returns undefined if there is none.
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
