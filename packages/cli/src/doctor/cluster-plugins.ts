import type { Finding } from '@coterie/cli-kit';
import { HistoryClient } from '@coterie/engine-history/client';
import type { NodeId } from '@coterie/sdk';
import { oneWarning } from '../one-finding.js';
import { namedNodes } from '../status/link-findings.js';
import type { Snapshot } from '../status/snapshot.js';

/** The packages of a node's plugins, by the names of the plugins. */
type Plugins = ReadonlyMap<string, string>;

/** Asks the nodes of the ring for their plugins, and compares them. */
export async function checkClusterPlugins(
  runDir: string,
  { nodes, corosync = [] }: Snapshot,
): Promise<Finding[]> {
  const ring = nodes.flatMap(({ member, nodeId }) => (member && !corosync.includes(nodeId) ? nodeId : []));
  if (ring.length < 2) return [];
  const known = new Map<NodeId, Plugins>();
  let why = '';
  try {
    await using history = await HistoryClient.connect({ runDir, wait: 0 });
    // The first error ends the loop: it may have taken a timeout, as would each further node.
    for (const node of ring) known.set(node, await history.plugins(node));
  } catch (error) {
    why = (error as Error).message;
  }
  const unknown = ring.filter((node) => !known.has(node));
  const incomplete: Finding = {
    severity: 'warning',
    what: `The comparison of plugins leaves out ${namedNodes(unknown)}: ${why}.`,
    hint: 'Run "coterie plugins" on each of these nodes. A node answers only if it runs @coterie/engine-history.',
  };
  return [...missingPlugins(known), ...(unknown.length > 0 ? [incomplete] : [])];
}

export function missingPlugins(nodes: ReadonlyMap<NodeId, Plugins>): Finding[] {
  const ids = [...nodes.keys()];
  const isMember = (node: NodeId): boolean => nodes.get(node)!.has('member');
  const all = new Map([...nodes.values()].flatMap((plugins) => [...plugins]));
  return [...all].flatMap(([name, packageName]): Finding[] => {
    const having = ids.filter((node) => nodes.get(node)!.has(name));
    // Daemons and members come with different plugins of ours.
    const isExpected = (node: NodeId): boolean =>
      !packageName.startsWith('@coterie/') || having.some((other) => isMember(other) === isMember(node));
    const lacking = ids.filter((node) => !having.includes(node) && isExpected(node));
    if (lacking.length === 0) return [];
    return oneWarning(
      `The plugin ${name} (${packageName}) is missing on ${namedNodes(lacking)}, but runs on ${namedNodes(having)}.`,
      'Unless this is intended, install the plugin where it is missing and restart those nodes. A call hook guards only the nodes that run it.',
    );
  });
}
