/*
 * Reasons as codes. Each travels beside a text for people. Programs branch on the code, because the text may change
 * with every version. A later version may add codes.
 */

/**
 * The reason why a link, or the path to one peer over that link, is down:
 * - `closed`: this node's end of the link is not open.
 * - `noAddress`: the peer has no address on the link.
 * - `unresolved`: the peer's host name does not resolve.
 * - `keyMismatch`: the peer's packets cannot be decrypted.
 * - `noResponse`: the peer does not answer.
 */
export type LinkDownReason = 'closed' | 'noAddress' | 'unresolved' | 'keyMismatch' | 'noResponse';

/**
 * The reason why an engine stops the daemon:
 * - `asked`: an authorised user requested the stop.
 * - `killed`: another node requested the stop.
 * - `configVersion`: this node's configuration is outdated.
 */
export type ShutdownReason = 'asked' | 'killed' | 'configVersion';

/**
 * The reason why a daemon requests a new ring:
 * - `interfaceChanged`: this node's network interface has changed.
 * - `forced`: a program has set `runtime.force_gather`.
 * - `engineRestarted`: an engine has failed and restarted.
 * - `resynchronise`: this node has broken off a synchronisation, for example because a member's release is too old.
 * - `shortenTimeouts`: the ring members lengthened their timeouts because of pauses, and the pauses have ended.
 * - `timeoutsChanged`: this node's configured timeouts have changed, and the ring members have to agree on them.
 */
export type GatherRequest =
  | 'interfaceChanged'
  | 'forced'
  | 'engineRestarted'
  | 'resynchronise'
  | 'shortenTimeouts'
  | 'timeoutsChanged';

/**
 * The reason why a node enters the gather state, in which it begins to form a new ring. A suffix such as `InCommit`
 * names the node's previous state. A reason without a suffix refers to the operational state.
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
