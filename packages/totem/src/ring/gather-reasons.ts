/** Why a node begins to look for a new ring, in the words of the log (totemsrp: the codes of gather_from). */
export const gatherReasons = {
  consensusTimeout: 'consensus timeout',
  tokenLost: 'the token was lost in the operational state',
  tokenLostInGather: 'the consensus timeout expired',
  tokenLostInCommit: 'the token was lost in the commit state',
  tokenLostInRecovery: 'the token was lost in the recovery state',
  failedToReceive: 'failed to receive',
  foreignMessage: 'foreign message in the operational state',
  foreignMessageInGather: 'foreign message in the gather state',
  foreignRing: 'merge in the operational state',
  foreignRingInGather: 'merge in the gather state',
  joinWithNews: 'merge during join',
  join: 'join in the operational state',
  joinInCommit: 'join in the commit state',
  joinInRecovery: 'join in the recovery state',
  interfaceChanged: 'interface change',
} as const;

/** The reasons that totemsrp does not have. */
const ownReasons = {
  tooManyToRecover: 'too many messages to recover',
  withdrawal: 'this node holds the ring up',
  cutOff: 'this node does not reach enough nodes for quorum',
  apart: 'two nodes do not reach each other',
} as const;

const reasons = { ...gatherReasons, ...ownReasons } as const;

export type GatherReason = keyof typeof reasons;

export function describeReason(reason: GatherReason): string {
  return reasons[reason];
}
