import type { NodeId } from '@coterie/contract';
import type { Join } from '../../wire/join.js';
import type { NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';

// A node that restarts forgets its promises. The other nodes make up for that in two ways:
// - They recognise the restarted node by the ring sequence of its joins, which is later than their own. Until they have
//   installed the next ring, they do not adopt its verdict on a member whose lease is still running. They treat a member
//   that the last commit token left out in the same way, because it has missed the tokens that renewed those leases.
// - Suppose that B has excluded A in favour of C, so that only B renews the lease of C. If B restarts within `token`
//   plus `consensus` of its last join that excluded A, then A waits in its place. For the next `consensus`, A forms no
//   quorate ring without C.

/** Detects from their joins which members have restarted, and have therefore forgotten the leases that they granted. */
export class Restarts {
  /** The members whose joins have come from another ring than this node's, since this node installed its last ring. */
  readonly members = new Set<NodeId>();
  /** For each member that has just excluded this node: the members that it has kept, and when this record expires. */
  private readonly grantees = new Map<NodeId, { readonly nodes: NodeSet; readonly until: number }>();

  constructor(private readonly r: FailureContext<'failureTimeout'>) {}

  /** Records a join. Returns the nodes that may rely on a grant which the sender has forgotten. */
  record({ nodeId, systemFrom: from, proc, failed, ringSequence }: Join): NodeSet {
    const { me, ring, membership, ports, failureTimeout } = this.r;
    const now = ports.clock.now();
    const isMember = membership.members.includes(from);
    const isElsewhere = ringSequence > ring.sequence || !membership.newMembers.includes(from);
    if (isMember && nodeId !== 0 && isElsewhere) this.members.add(from);
    const earlier = this.grantees.get(from);
    const known = earlier !== undefined && now < earlier.until ? earlier.nodes : undefined;
    const candidates = known ?? (isMember ? membership.members : []);
    const nodes = candidates.filter((id) => id !== from && proc.includes(id) && !failed.includes(id));
    if (failed.includes(me) && nodes.length > 0)
      this.grantees.set(from, { nodes, until: now + failureTimeout.longestLease });
    else this.grantees.delete(from);
    return known?.filter((id) => !proc.includes(id)) ?? [];
  }
}
