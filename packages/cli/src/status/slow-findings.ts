import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

/** Milliseconds of a round trip from which a node can be slow. */
const SLOW = 50;
/** A slow node needs at least this many times as long as the others need among themselves. */
const CONTRAST = 2;

/**
 * Finds the minority of nodes that are much further from most members than those are from each other. Two nodes cannot
 * tell which of them is slow, and a cluster whose nodes are all far apart has no slow node.
 */
export function slowFindings({ slow = [], nodes, node: own }: Snapshot): Finding[] {
  if (slow.length === 0) return [];
  const members = nodes.filter(({ member }) => member).map(({ nodeId }) => nodeId);
  const reported = new Map(slow.map(({ from, to, latency }) => [`${from} ${to}`, latency]));
  // One end is enough, because corosync reports nothing. Short round trips are not reported.
  const between = (a: number, b: number) => reported.get(`${a} ${b}`) ?? reported.get(`${b} ${a}`) ?? 0;
  const latencies = (node: number, others: readonly number[]) =>
    others.filter((other) => other !== node).map((other) => between(node, other));
  const suspects = members
    .map((node) => ({ node, latency: ofMajority(latencies(node, members)) }))
    .filter(({ latency }) => latency >= SLOW);
  if (2 * suspects.length >= members.length) return [];
  const sound = members.filter((member) => !suspects.some(({ node }) => node === member));
  const usual = Math.max(...sound.map((node) => ofMajority(latencies(node, sound))));
  return suspects
    .filter(({ latency }) => latency >= CONTRAST * usual)
    .map(({ node, latency }) => ({
      severity: 'warning',
      what: `Node ${node}${node === own ? ' (this node)' : ''} is slow: its round trips to most members take ${latency} ms or more.`,
      hint: "The token passes through every node, so one slow node delays the messages of all nodes. Check that node's network for delay or congestion, and its CPU load.",
    }));
}

/** The largest value that more than half of the values reach. */
function ofMajority(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[Math.floor(values.length / 2)] ?? 0;
}
