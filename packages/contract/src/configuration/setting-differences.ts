import type { AgreedSettings } from '../ports/config.js';
import type { NodeId } from '../ring.js';

/**
 * Returns one line for each setting that differs between the nodes, such as
 * `totem.token is 3000 on nodes 1, 2 but 5000 on node 3`. A node that lacks a setting is left out of the comparison of
 * that setting.
 */
export function settingDifferences(nodes: ReadonlyMap<NodeId, AgreedSettings>): string[] {
  const holders = new Map<string, Map<string, NodeId[]>>();
  for (const [node, settings] of [...nodes].sort(([a], [b]) => a - b)) {
    for (const [name, value] of Object.entries(settings)) {
      const values = holders.get(name) ?? new Map<string, NodeId[]>();
      if (!values.has(value)) holders.set(name, values.set(value, []));
      values.get(value)!.push(node);
    }
  }
  return [...holders]
    .filter(([, values]) => values.size > 1)
    .map(([name, values]) => {
      const parts = [...values].map(
        ([value, ids]) => `${value} on node${ids.length > 1 ? 's' : ''} ${ids.join(', ')}`,
      );
      return `${name} is ${parts.join(' but ')}`;
    });
}

/** Returns the ids of the nodes in the nodelist of these settings. */
export function listedNodes(settings: AgreedSettings): NodeId[] {
  return (settings['nodelist'] ?? '').split(' ').filter(Boolean).map(Number);
}
