import type { NodeId } from '@coterie/sdk';
import type { Rule, Testimony, Witness } from './witness.js';

/* Causes that lie in what the nodes should have alike. */

export const keyMismatch: Rule = (witness) => {
  const found = witness.all('link').filter(({ down, code }) => down && code === 'keyMismatch');
  if (found.length === 0) return undefined;
  const nodes = oddOnes(witness, found);
  return {
    cause: 'key',
    nodes,
    summary: `The key of ${witness.list(nodes)} differs, so the nodes cannot decrypt each other's packets.`,
    evidence: found
      .sort((a, b) => a.at - b.at)
      .slice(-4)
      .map(({ at, who, peer, why }) => ({ at, text: `${who} about ${witness.name(peer)}: ${why}` })),
  };
};

/** The nodes whose keys explain these failures to decrypt. */
function oddOnes(witness: Witness, found: readonly Testimony<'link'>[]): NodeId[] {
  // A node with a wrong key cannot read any of the others.
  const pairs = found.map(({ by, peer }) => [by, peer]);
  const all = [...new Set(pairs.flat())].sort((a, b) => a - b);
  const counts = all.map((node) => new Set(pairs.filter((pair) => pair.includes(node)).flat()).size);
  const most = Math.max(...counts);
  const odd = all.filter((_, i) => counts[i] === most);
  if (odd.length < all.length) {
    const rest = found.filter(({ by, peer }) => !odd.includes(by) && !odd.includes(peer));
    return rest.length === 0 ? odd : [...odd, ...oddOnes(witness, rest)].sort((a, b) => a - b);
  }
  // Nor does it share a ring with any.
  const hasCompany = (node: NodeId): boolean =>
    found.some(
      ({ by, peer }) =>
        by === node &&
        witness
          .of(by, 'ring')
          .some(({ members, left }) => members.length > 1 && left.includes(peer) && !members.includes(peer)),
    );
  const lonely = all.filter((node) => !hasCompany(node));
  return lonely.length > 0 ? lonely : all;
}

/** Finds the first of these settings about which the nodes disagree, and blames the minority. */
export function settingMismatch(...names: readonly string[]): Rule {
  return (witness) => {
    for (const name of names) {
      const values = new Map<string, NodeId[]>();
      for (const node of witness.nodes) {
        const settings = witness.settings(node);
        const value = settings?.[name] ?? '';
        if (settings !== undefined) values.set(value, [...(values.get(value) ?? []), node]);
      }
      if (values.size < 2) continue;
      const groups = [...values].sort(([, a], [, b]) => a.length - b.length);
      return {
        cause: 'configuration',
        nodes: groups[0]![1],
        summary: `The configurations of the nodes differ in ${name}.`,
        evidence: groups.map(([value, nodes]) => ({ text: `${witness.list(nodes)}: ${name} ${value}` })),
      };
    }
    return undefined;
  };
}
