import type { NodeId } from '../ring.js';

/** Milliseconds of a round trip from which a node can be slow. */
const SLOW = 50;
/** A slow node needs at least this many times as long as the others need among themselves. */
const CONTRAST = 2;

/**
 * Finds the minority of nodes that are much further from most members than those are from each other. Two nodes cannot
 * tell which of them is slow, and a cluster whose nodes are all far apart has no slow node.
 * @param paths the long round trips that the members have reported in `runtime.ring.slow.*`
 */
export function slowNodes(
  members: readonly NodeId[],
  paths: readonly { readonly from: NodeId; readonly to: NodeId; readonly latency: number }[],
): { node: NodeId; latency: number }[] {
  if (paths.length === 0) return [];
  const reported = new Map(paths.map(({ from, to, latency }) => [`${from} ${to}`, latency]));
  // One end is enough, because corosync reports nothing. Short round trips are not reported.
  const between = (a: NodeId, b: NodeId) => reported.get(`${a} ${b}`) ?? reported.get(`${b} ${a}`) ?? 0;
  const latencies = (node: NodeId, others: readonly NodeId[]) =>
    others.filter((other) => other !== node).map((other) => between(node, other));
  const suspects = members
    .map((node) => ({ node, latency: ofMajority(latencies(node, members)) }))
    .filter(({ latency }) => latency >= SLOW);
  if (2 * suspects.length >= members.length) return [];
  const sound = members.filter((member) => !suspects.some(({ node }) => node === member));
  const usual = Math.max(...sound.map((node) => ofMajority(latencies(node, sound))));
  return suspects.filter(({ latency }) => latency >= CONTRAST * usual);
}

/** The largest value that more than half of the values reach. */
function ofMajority(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[Math.floor(values.length / 2)] ?? 0;
}
