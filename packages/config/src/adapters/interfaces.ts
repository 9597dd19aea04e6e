import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';

/** The addresses of the interfaces that are up and have a carrier. */
export function runningAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((each) => (each ?? []).map(({ address }) => address));
}

/**
 * The addresses of all interfaces, in whatever state, as getifaddrs(3) gives them to corosync. Only Linux tells. This
 * reads the routing table, which can be large.
 */
export async function configuredAddresses(): Promise<string[]> {
  const read = (name: string): Promise<string> => readFile(`/proc/net/${name}`, 'latin1').catch(() => '');
  const [routes, ipv6] = await Promise.all([read('fib_trie'), read('if_inet6')]);
  const local = routes.matchAll(/-- ([\d.]+)\n(?: +\/.*\n)*? +\/32 host LOCAL/g);
  return [
    ...Array.from(local, ([, address = '']) => address),
    ...Array.from(ipv6.matchAll(/^[\da-f]{32}/gm), ([digits]) => digits.replace(/.{4}(?!$)/g, '$&:')),
  ];
}
