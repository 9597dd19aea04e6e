import { isIP } from 'node:net';
import { readHost } from '@coterie/config';
import type { Logger } from '@coterie/sdk';
import type { ListedNode } from './nodelist.js';

/** Milliseconds between two looks, which double: replicas mostly start at about the same time. */
const FIRST_INTERVAL_MS = 1000;
const MAX_INTERVAL_MS = 60_000;

/**
 * Warns of a member's name that stands for several hosts, as that of a service does. Returns the function that ends it.
 */
export function watchSharedNames(nodes: readonly ListedNode[], log: Logger): () => void {
  const names = new Set(
    nodes.flatMap(({ ring0_addr: name }) => name ?? []).filter((name) => isIP(name) === 0),
  );
  let timer: NodeJS.Timeout | undefined;
  const look = async (pause: number): Promise<void> => {
    const host = await readHost({ hosts: [...names], users: [], groups: [] });
    for (const [name, found] of host.resolved ?? []) {
      const families = [4, 6].map((family) => [...new Set(found)].filter((each) => isIP(each) === family));
      const several = families.find(
        (addresses) => addresses.length > 1 && !addresses.every((each) => host.addresses.includes(each)),
      );
      if (several === undefined || !names.delete(name)) continue;
      log.warn(
        `COTERIE_W_MEMBER_NAME: ${name} is one member, but has the addresses ${several.sort().join(', ')}. ` +
          'If these are replicas, each acts as that member, and each becomes leader (split brain): use the option "discover" instead of "members".',
      );
    }
    next(Math.min(2 * pause, MAX_INTERVAL_MS));
  };
  const next = (pause: number): void => {
    if (names.size > 0) timer = setTimeout(() => void look(pause).catch(() => undefined), pause).unref();
  };
  next(FIRST_INTERVAL_MS);
  return () => {
    names.clear();
    clearTimeout(timer);
  };
}
