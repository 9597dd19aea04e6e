import type { Infer } from '@coterie/sdk';
import { NodeFlag, type VotingNode } from './nodes.js';
import type { FixedRules } from './rules.js';
import type { Votes } from './votes.js';
import { InfoFlag, type Info } from './votequorum-wire.js';

/** Answers a client's question about a node: the numbers of that node, and this node's view of the cluster. */
export function infoOf(
  votes: Votes,
  fixed: FixedRules,
  node: VotingNode,
  deviceName: string,
  quorate: boolean,
): Infer<typeof Info> {
  const { totalVotes, highestExpected } = votes.tally(node);
  const { rules } = votes;
  const has = (flag: number) => (node.flags & flag) !== 0;
  const bits: [boolean, number][] = [
    [rules.twoNode, InfoFlag.twoNode],
    [quorate, InfoFlag.quorate],
    [rules.waitForAll, InfoFlag.waitForAll],
    [votes.lastManStanding, InfoFlag.lastManStanding],
    [rules.tieBreaker !== 'none', InfoFlag.autoTieBreaker],
    [fixed.allowDownscale, InfoFlag.allowDownscale],
    [has(NodeFlag.deviceRegistered), InfoFlag.deviceRegistered],
    [has(NodeFlag.deviceAlive), InfoFlag.deviceAlive],
    [has(NodeFlag.deviceCastsVote), InfoFlag.deviceCastsVote],
    [has(NodeFlag.deviceMasterWins), InfoFlag.deviceMasterWins],
  ];
  return {
    nodeId: node.nodeId,
    state: node.state,
    votes: node.votes,
    expectedVotes: node.expectedVotes,
    highestExpected,
    totalVotes,
    quorum: votes.quorum,
    flags: bits.reduce((flags, [on, flag]) => (on ? flags | flag : flags), 0),
    deviceVotes: votes.nodes.device.votes,
    deviceName,
  };
}

/** The answer for an unknown node. libvotequorum reads all fields even if there is an error. */
export const noInfo: Infer<typeof Info> = {
  nodeId: 0,
  state: 0,
  votes: 0,
  expectedVotes: 0,
  highestExpected: 0,
  totalVotes: 0,
  quorum: 0,
  flags: 0,
  deviceVotes: 0,
  deviceName: '',
};
