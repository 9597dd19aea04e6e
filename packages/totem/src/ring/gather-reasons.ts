import type { GatherReason } from '@coterie/contract';

/** The reasons for entering the gather state, as the log shows them (totemsrp: the codes of gather_from). */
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
  forced: 'a program has set runtime.force_gather',
  engineRestarted: 'an engine has failed and restarted',
  shortenTimeouts: 'this node no longer needs the lengthened timeouts',
  timeoutsChanged: 'the configured timeouts of this node have changed',
  resynchronise: 'this node has broken off the synchronisation, so the members synchronise again',
} as const;

const reasons: Readonly<Record<GatherReason, string>> = { ...gatherReasons, ...ownReasons };

/** Each of the other states is entered for only one reason. */
export const stateReasons = {
  commit: 'consensus reached',
  recovery: 'the commit token has come round',
  operational: 'recovery is complete',
} as const;

export function describeReason(reason: GatherReason): string {
  return reasons[reason];
}
