import type { NodeId } from '../ring.js';
import type { Delegation, EpochConfig } from './epoch.js';
import { Flag, has, type Reports } from './report.js';

type Nodes = ReadonlySet<NodeId>;

/** Returns the voters whose delegated votes are cast by one of `nodes`. */
export function represented({ delegations }: EpochConfig, nodes: Nodes, reports: Reports): readonly NodeId[] {
  const counts = ({ voter, delegate, incarnation }: Delegation): boolean => {
    const back = reports.get(voter);
    const isValid = incarnation === 0 || (back?.incarnation === incarnation && !has(back, Flag.delegates));
    return isValid && nodes.has(delegate);
  };
  return delegations.filter(counts).map(({ voter }) => voter);
}

/**
 * Returns the delegations for a new epoch. When a voter returns, its delegation is tied to its new incarnation, and
 * ends once it votes again.
 */
export function renewed(
  { delegations }: EpochConfig,
  voting: Nodes,
  reports: Reports,
): readonly Delegation[] {
  return delegations.flatMap((delegation) => {
    const back = reports.get(delegation.voter);
    if (back === undefined || has(back, Flag.delegates)) return [delegation];
    return voting.has(delegation.voter) ? [] : [{ ...delegation, incarnation: back.incarnation }];
  });
}

/**
 * Returns the delegations after `leaver` has passed all its votes to `delegate`. There is only one delegate, because
 * two could each cast the same vote on different rings.
 */
export function delegated(config: EpochConfig, leaver: NodeId, delegate: NodeId): readonly Delegation[] {
  const passed = config.delegations
    .filter(({ voter }) => voter !== leaver)
    .map((delegation) => (delegation.delegate === leaver ? { ...delegation, delegate } : delegation));
  const isVoter = config.voters.includes(leaver) || config.next.includes(leaver);
  return isVoter ? [...passed, { voter: leaver, delegate, incarnation: 0 }] : passed;
}
