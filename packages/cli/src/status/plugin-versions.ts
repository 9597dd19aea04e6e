import { positions, text, type Keys } from './keys.js';

/** In place of the version on a node that does not report its plugins. */
export const UNKNOWN = 'unknown';

/** By the name of a plugin, and then by node id. */
export type PluginVersions = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** @param ring the ids of the ring members that run Coterie */
export function pluginVersions(keys: Keys, own: number | undefined, ring: readonly number[]): PluginVersions {
  const reports = ring.map((node) => {
    const prefix = node === own ? 'runtime.plugins.' : `runtime.peers.${node}.plugins.`;
    // A plugin that is installed but does not run has no place in the order of the start.
    const names = positions(keys, prefix).filter(
      (name) => node !== own || keys.has(`${prefix}${name}.order`),
    );
    return {
      node,
      versions: new Map(names.map((name) => [name, text(keys, `${prefix}${name}.version`) ?? ''])),
    };
  });
  const names = new Set(reports.flatMap(({ versions }) => [...versions.keys()]));
  const byNode = (name: string): Record<string, string> =>
    Object.fromEntries(
      reports
        .filter(({ versions }) => versions.size === 0 || versions.has(name))
        .map(({ node, versions }) => [node, versions.get(name) ?? UNKNOWN]),
    );
  return Object.fromEntries([...names].sort().map((name) => [name, byNode(name)]));
}
