import { isLoopback, type ListedNode } from './nodelist.js';
import type { DiscoverOptions, JoinOptions } from './options.js';
import { refused } from './refused.js';

export const MAKE_A_KEY =
  'Give all replicas the same random key, such as the output of "openssl rand -hex 32".';

/**
 * Keeps a member from sending plaintext over a network unless its program has chosen that.
 * @param nodes empty with discovery, which may find any address
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS
 */
export function refuseMissingKey(options: JoinOptions | DiscoverOptions, nodes: readonly ListedNode[]): void {
  if (options.key !== undefined) return;
  // A nodelist in the settings replaces the members, and a member may have further links.
  const listed = nodes.length > 0 && options.settings?.['nodelist']?.['node'] === undefined;
  const addresses = nodes.flatMap(Object.entries).filter(([name]) => /^ring\d+_addr$/.test(name));
  if (listed && addresses.every(([, address]) => isLoopback(String(address)))) return;
  const what =
    'key' in options ? 'the key is undefined (is an environment variable unset?)' : 'there is no key';
  throw refused(
    `${what}, so whoever reaches the network could read and change the cluster's data. ${MAKE_A_KEY} ` +
      'Members with and without a key cannot form a ring, so adding a key to a running cluster needs a stop of all members. ' +
      'To run without encryption, pass "key: false"',
  );
}
