import type { NodeId } from '@coterie/contract';
import { Flag, type Accusation } from '../../wire/ping.js';
import { nodeSet, without } from '../node-set.js';
import type { FailureContext } from './context.js';
import { areMajority } from './nodelists.js';
import type { Peer, Pings } from './pings.js';

// A node that misses the answers of most other nodes suspects nobody, as in Lifeguard. A node has to answer before it
// may disturb the ring, as in Raft's pre-vote.
//
// A node that has yet to become a voter of an engine needs to be on the ring for that, so it obeys only verdicts that
// end as soon as it answers. If such a node is a suspect, its penalty survives a restart. A node that has withdrawn on
// its own initiative lists itself as a suspect, which the other nodes count as an outage.

/** Suspects the nodes whose penalty is at the limit, if a majority is far better. */
export function findSuspects(r: FailureContext, pings: Pings): void {
  for (const { penalty, incarnation } of r.peers.pinged.values()) {
    if (penalty.isSuspect || incarnation === undefined || !penalty.isAtLimit) continue;
    const healthy = witnesses(r, pings).filter(([, other]) => other.penalty.isFarBelow(penalty));
    if (areEnough(r, [r.me, ...healthy.map(([id]) => id)])) penalty.isSuspect = true;
  }
}

/** Returns this node's suspects, unless it abstains, and those of a majority. */
export function accuse(r: FailureContext, pings: Pings, abstains: boolean): Accusation[] {
  const reports = witnesses(r, pings).flatMap(([by, { accusations }]) =>
    accusations.filter(({ flags }) => flags & Flag.suspected).map((accusation) => ({ by, accusation })),
  );
  return [...r.peers.pinged].flatMap(([node, { penalty, isExempt, lacksVote }]) => {
    if (isExempt) return [];
    const isOwn = penalty.isSuspect && !abstains;
    const others = reports.filter(({ accusation }) => accusation.node === node);
    let flags = isOwn ? Flag.suspected : 0;
    if (areEnough(r, [...(isOwn ? [r.me] : []), ...others.map(({ by }) => by)]))
      flags |= Flag.quarantined | (r.membership.proc.includes(node) ? Flag.awaited : 0);
    if (flags & Flag.quarantined && lacksVote) flags |= Flag.untilAnswered;
    return flags === 0 ? [] : [{ ...(isOwn ? penalty.evidence : others[0]!.accusation), node, flags }];
  });
}

/** Returns the healthy nodes with which this one has or forms a ring. */
function witnesses({ membership, peers }: FailureContext, pings: Pings): [NodeId, Peer][] {
  const alive = without(membership.proc, membership.failed);
  return [...peers.pinged].filter(
    ([id, peer]) =>
      alive.includes(id) && pings.isAlive(peer) && !pings.isDeaf(peer) && peer.penalty.isTolerable,
  );
}

/** Returns whether these nodes are a majority with quorum. A single node never is: it cannot tell whose fault it sees. */
function areEnough(r: FailureContext, ids: readonly NodeId[]): boolean {
  const nodes = nodeSet(ids);
  return nodes.length > 1 && areMajority(r, nodes) && r.upcalls.quorum?.()?.possible(nodes) !== false;
}
