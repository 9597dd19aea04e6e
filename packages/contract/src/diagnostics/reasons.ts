/*
 * Reasons as codes. Each travels beside a text for people. Programs branch on the code, because the text may change
 * with every version. A later version may add codes.
 */

/**
 * Why a link, or the path to a peer over it, is down. `closed`: this node's end is not open. `noAddress`: the peer has
 * no address on the link. `unresolved`: its name does not resolve. `keyMismatch`: its packets fail to decrypt.
 * `noResponse`: it does not answer.
 */
export type LinkDownReason = 'closed' | 'noAddress' | 'unresolved' | 'keyMismatch' | 'noResponse';

/**
 * Why an engine stops the daemon. `asked`: an authorised user requested it. `killed`: another node requested it.
 * `configVersion`: this node's configuration is outdated.
 */
export type ShutdownReason = 'asked' | 'killed' | 'configVersion';

/**
 * Why a daemon asks for a new ring. `forced`: a program has set `runtime.force_gather`. `resynchronise`: this node has
 * missed a part of a message. `shortenTimeouts`: the pauses for which the members had lengthened their timeouts have
 * ended.
 */
export type GatherRequest =
  | 'interfaceChanged'
  | 'forced'
  | 'engineRestarted'
  | 'resynchronise'
  | 'shortenTimeouts';

/**
 * Why a node enters the gather state. A suffix names the state that it was in; without one, that was the operational
 * state.
 */
export type GatherReason =
  | GatherRequest
  | 'consensusTimeout'
  | 'tokenLost'
  | 'tokenLostInGather'
  | 'tokenLostInCommit'
  | 'tokenLostInRecovery'
  | 'failedToReceive'
  | 'foreignMessage'
  | 'foreignMessageInGather'
  | 'foreignRing'
  | 'foreignRingInGather'
  | 'joinWithNews'
  | 'join'
  | 'joinInCommit'
  | 'joinInRecovery'
  | 'tooManyToRecover'
  | 'withdrawal'
  | 'cutOff'
  | 'apart';
