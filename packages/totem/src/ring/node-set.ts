import type { NodeId } from '@coterie/contract';

/** A set of node ids, in ascending order. */
export type NodeSet = readonly NodeId[];

export function nodeSet(ids: Iterable<NodeId>): NodeSet {
  const all = [...ids];
  // The lists in joins are usually sorted and unique already.
  if (all.every((id, i) => i === 0 || id > all[i - 1]!)) return all;
  return all.sort((a, b) => a - b).filter((id, i) => id !== all[i - 1]);
}

export function union(a: NodeSet, b: NodeSet): NodeSet {
  return nodeSet([...a, ...b]);
}

/** Above this many nodes, a hash set is faster than a linear search. */
const MAX_LINEAR_SEARCH = 16;

function lookup(nodes: NodeSet): (id: NodeId) => boolean {
  if (nodes.length <= MAX_LINEAR_SEARCH) return (id) => nodes.includes(id);
  const set = new Set(nodes);
  return (id) => set.has(id);
}

export function without(a: NodeSet, b: NodeSet): NodeSet {
  const isIn = lookup(b);
  return a.filter((id) => !isIn(id));
}

export function isSubset(part: NodeSet, whole: NodeSet): boolean {
  return sameSet(part, whole) || part.every(lookup(whole));
}

export function sameSet(a: NodeSet, b: NodeSet): boolean {
  return a.length === b.length && a.every((id, index) => id === b[index]);
}
