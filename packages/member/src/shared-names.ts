/* A name that stands for several hosts, as the name of a service does, would make each of them the same member. */
import { isIP } from 'node:net';
import { readHost, type Host } from '@coterie/config';
import type { CoterieError } from '@coterie/sdk';
import { isLoopback, type ListedNode } from './nodelist.js';
import { refused } from './refused.js';

/** Milliseconds between two looks, which double: replicas mostly start at about the same time. */
const FIRST_INTERVAL_MS = 1000;
const MAX_INTERVAL_MS = 60_000;

/**
 * Returns the error for a member's name that leads both to this host and to another one. The names of other members do
 * not count, because only a host itself knows whether several addresses are all its own.
 */
export function sharedNameIn(
  nodes: readonly ListedNode[],
  host: Pick<Host, 'addresses' | 'resolved'>,
): CoterieError | undefined {
  const isHere = (address: string): boolean => host.addresses.includes(address);
  for (const name of namesOf(nodes))
    for (const family of [4, 6]) {
      const found = [...new Set(host.resolved?.get(name))].filter(
        (address) => isIP(address) === family && !isLoopback(address),
      );
      if (found.some(isHere) && !found.every(isHere))
        return refused(
          `${name} is one of the "members", but stands for this host and for others: ${found.sort().join(', ')}. ` +
            `Each would act as that member, and become leader. List each replica under its own name or address, or pass discover: { name: '${name}', size } instead of "members"`,
        );
    }
  return undefined;
}

/** Calls `refuse` once if a name becomes shared after the start. Returns the function that ends the watch. */
export function watchSharedNames(
  nodes: readonly ListedNode[],
  refuse: (error: CoterieError) => void,
): () => void {
  const hosts = namesOf(nodes);
  let isWatching = hosts.length > 0;
  let timer: NodeJS.Timeout | undefined;
  const look = async (pause: number): Promise<void> => {
    const host = await readHost({ hosts, users: [], groups: [] }).catch(() => undefined);
    const error = host && sharedNameIn(nodes, host);
    if (error === undefined) next(Math.min(2 * pause, MAX_INTERVAL_MS));
    else if (isWatching) refuse(error);
  };
  const next = (pause: number): void => {
    if (isWatching) timer = setTimeout(() => void look(pause), pause).unref();
  };
  next(FIRST_INTERVAL_MS);
  return () => {
    isWatching = false;
    clearTimeout(timer);
  };
}

function namesOf(nodes: readonly ListedNode[]): string[] {
  return [...new Set(nodes.flatMap(({ ring0_addr: name }) => name ?? []))].filter((name) => isIP(name) === 0);
}
