import { sectionsOf, type Section } from './corosync-conf.js';
import type { Problems } from './problems.js';

/**
 * Joins several nodelists into one, as corosync does: the first nodes of all lists are one node, and so on. If two of
 * them have the same setting, the later one counts.
 */
export function joinNodelists(root: Section, problems: Problems): void {
  const [first, ...others] = sectionsOf(root, 'nodelist');
  const [second] = others;
  if (first === undefined || second === undefined) return;
  problems.warning(
    'COTERIE_W_CONFIG_TWICE',
    second.line,
    `there is already a nodelist in line ${first.line}: the nodes here take the place of those there, one by one.`,
  );
  const nodes: Section[] = [];
  for (const nodelist of [first, ...others]) {
    sectionsOf(nodelist, 'node').forEach((node, place) => {
      const { line, items } = nodes[place] ?? { line: node.line, items: [] };
      nodes[place] = { ...node, line, items: [...items, ...node.items] };
    });
  }
  const settings = [first, ...others].flatMap(({ items }) => items.filter(({ kind }) => kind === 'entry'));
  const rest = root.items.filter((item) => item.kind === 'entry' || item.name !== 'nodelist');
  root.items.splice(0, Infinity, ...rest, { ...first, items: [...settings, ...nodes] });
}
