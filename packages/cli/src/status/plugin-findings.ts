import type { Finding } from '@coterie/cli-kit';
import type { PluginProblem } from './plugin-problems.js';
import type { Snapshot } from './snapshot.js';

/** Equal problems of several nodes are one finding. It names the nodes, unless all members have it. */
export function pluginFindings({
  pluginProblems: all = [],
  node: own,
  nodes,
  corosync = [],
}: Snapshot): Finding[] {
  const members = nodes.filter(({ member, nodeId }) => member && !corosync.includes(nodeId)).length;
  const byText = new Map<string, PluginProblem[]>();
  for (const problem of all) byText.set(problem.what, [...(byText.get(problem.what) ?? []), problem]);
  return Array.from(byText.values(), (same) => {
    const { severity, what, hint } = same[0]!;
    const ids = same.map(({ node }) => node ?? own ?? 0).sort((a, b) => a - b);
    const where = `${ids.length === 1 ? 'Node' : 'Nodes'} ${ids.join(' ')}: `;
    return { severity, what: ids.length >= members ? what : where + what, hint };
  });
}
