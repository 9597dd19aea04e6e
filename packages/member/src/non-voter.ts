import { idOf, type Host, type ListedNode } from './nodelist.js';
import type { JoinOptions } from './options.js';

/** knet has 16 bits for a node id. */
const MAX_NODE_ID = 0xffff;

/**
 * The entry of a replica that a list of numbered hosts lacks: `shop-4.shop` for the host `shop-4` beside `shop-0.shop`
 * to `shop-2.shop`. It has no vote, and the id that a longer list would give it, so its folder stays valid there.
 * Returns undefined if this host is listed, or its name does not continue the list.
 */
export function nonVoterOf(
  { node, members }: JoinOptions,
  nodes: readonly ListedNode[],
  host: Host,
): ListedNode | undefined {
  const [, stem, digits] = /^([^.]+-)(0|[1-9]\d*)(?:\.|$)/.exec(host.name) ?? [];
  const ordinal = Number(digits);
  const nodeid = Number(idOf(members, ordinal));
  if (node !== undefined || ordinal in members || !(nodeid >= 1 && nodeid <= MAX_NODE_ID)) return undefined;
  const domains = Object.keys(members).map((number, i) => {
    const address = nodes[i]!.ring0_addr ?? '';
    return address.split('.')[0] === `${stem}${number}`
      ? address.slice(`${stem}${number}`.length)
      : undefined;
  });
  if (domains.includes(undefined) || new Set(domains).size > 1) return undefined;
  const port = nodes[0]!['ring0_port'];
  return {
    nodeid,
    ring0_addr: `${stem}${ordinal}${domains[0]}`,
    ...(port !== undefined && { ring0_port: port }),
    quorum_votes: 0,
  };
}
