import { MAX_NODES, type NodeId } from '@coterie/sdk';

/** The state of a node, with the numbers of votequorum. */
export const NodeState = { member: 1, dead: 2, leaving: 3 } as const;
export type NodeState = (typeof NodeState)[keyof typeof NodeState];

/** The flags of a nodeinfo message. */
export const NodeFlag = {
  quorate: 1,
  leaving: 2,
  waitingForAll: 4,
  first: 8,
  deviceRegistered: 16,
  deviceAlive: 32,
  deviceCastsVote: 64,
  deviceMasterWins: 128,
} as const;

/** A node that is a member, or was one before. */
export interface VotingNode {
  readonly nodeId: NodeId;
  state: NodeState;
  votes: number;
  expectedVotes: number;
  flags: number;
}

/** All nodes that were members since the start, including dead ones, in ascending order. */
export class NodeTable implements Iterable<VotingNode> {
  readonly self: VotingNode;
  /** The quorum device as the members know it. It is not in the table. */
  readonly device = { votes: 0 };
  private readonly known = new Map<NodeId, VotingNode>();
  private ordered: VotingNode[] = [];

  constructor(nodeId: NodeId) {
    this.self = {
      nodeId,
      state: NodeState.member,
      votes: 1,
      expectedVotes: 0,
      flags: NodeFlag.first,
    };
    this.insert(this.self);
  }

  copy(): NodeTable {
    const copy = new NodeTable(this.self.nodeId);
    for (const node of this) Object.assign(copy.enter(node.nodeId)!, node);
    copy.device.votes = this.device.votes;
    return copy;
  }

  get(nodeId: NodeId): VotingNode | undefined {
    return this.known.get(nodeId);
  }

  get members(): VotingNode[] {
    return this.ordered.filter(({ state }) => state === NodeState.member);
  }

  isMember(nodeId: NodeId | undefined): boolean {
    return nodeId !== undefined && this.known.get(nodeId)?.state === NodeState.member;
  }

  /** The node whose votes an administrator sets. Node id 0 means the quorum device. */
  voter(nodeId: NodeId): { votes: number } | undefined {
    return nodeId === 0 ? this.device : this.known.get(nodeId);
  }

  /**
   * Returns the node, and adds it as dead and without votes if it is new. If the table is full, the new node replaces a
   * dead one.
   */
  enter(nodeId: NodeId): VotingNode | undefined {
    const known = this.known.get(nodeId);
    if (known) return known;
    if (this.known.size >= MAX_NODES && !this.forgetOneDead()) return undefined;
    const node: VotingNode = { nodeId, state: NodeState.dead, votes: 0, expectedVotes: 0, flags: 0 };
    this.insert(node);
    return node;
  }

  [Symbol.iterator](): Iterator<VotingNode> {
    return this.ordered[Symbol.iterator]();
  }

  private insert(node: VotingNode): void {
    this.known.set(node.nodeId, node);
    this.ordered = [...this.known.values()].sort((a, b) => a.nodeId - b.nodeId);
  }

  private forgetOneDead(): boolean {
    const dead = this.ordered.find((node) => node.state === NodeState.dead);
    return dead !== undefined && this.known.delete(dead.nodeId);
  }
}
