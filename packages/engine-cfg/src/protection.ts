import type { Database, ErrorCode, NodeId, Protection } from '@coterie/sdk';
import './errors.js';

const CODE: ErrorCode = 'COTERIE_E_KEYS_DIFFER';

/**
 * Finds the nodes whose packets most others could not read, with the reason. Of two equal parts, the one with the
 * lowest node wins.
 */
export function findOutliers(protections: ReadonlyMap<NodeId, Protection>): ReadonlyMap<NodeId, string> {
  const groups = new Map<string, NodeId[]>();
  for (const [node, { method, fingerprint }] of [...protections].sort(([a], [b]) => a - b)) {
    const name = `${method} ${fingerprint}`;
    groups.set(name, [...(groups.get(name) ?? []), node]);
  }
  // The sort is stable, so the group with the lowest node comes before others of the same size.
  const [most = [], ...others] = [...groups.values()].sort((a, b) => b.length - a.length);
  const usual = protections.get(most[0] ?? 0);
  const rest = `node${most.length > 1 ? 's' : ''} ${most.join(', ')}`;
  return new Map(
    others.flat().map((node) => {
      const method = protections.get(node)?.method;
      const why =
        method === usual?.method
          ? `the key of node ${node} differs from that of ${rest}`
          : `node ${node} would send its packets ${how(method)}, ${rest} ${how(usual?.method)}`;
      return [node, `${why} [${CODE}]`];
    }),
  );
}

function how(method = 'none'): string {
  return method === 'none' ? 'unencrypted' : `protected with ${method}`;
}

/** Returns whether the configuration in force selects a cipher (totem_get_crypto in totemconfig.c). */
export function hasCipher(database: Pick<Database, 'get'>): boolean {
  const named = database.get('runtime.config.transport.cipher') ?? database.get('totem.crypto_cipher');
  return named === undefined ? database.get('totem.secauth')?.value === 'on' : named.value !== 'none';
}
