import type { GatherReason, GatherRequest, NodeId, QuorumForecast, RingId } from '@coterie/contract';

/** A configuration of the ring, as it is delivered to the layer above. Node ids are unsigned and in ascending order. */
export interface Configuration {
  /**
   * A transitional configuration has the members that come from this node's old ring. Its ring id is that of the *new*
   * ring, as in corosync.
   */
  readonly kind: 'transitional' | 'regular';
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  readonly left: readonly NodeId[];
  readonly joined: readonly NodeId[];
}

/** Totem calls these functions of the layer above. None of them may throw. */
export interface TotemUpcalls {
  configuration(configuration: Configuration): void;
  /** Every member of the installed ring has all messages up to this number: see {@link Totem.delivered}. */
  stable?(seq: number): void;
  /** Another member of the installed ring has called {@link Totem.reportStored}. */
  stored?(from: NodeId, service: number, position: number): void;
  /**
   * Called when the token has arrived, before this node sends. Returns true if the next member must receive this
   * visit's messages before the token, so that none may be sent after it.
   */
  tokenArrived?(): boolean;
  /** Called when the token has been forwarded. Synchronisation takes its next step now. */
  tokenForwarded(): void;
  /** Called when the ring has entered a state. Only `gather` has a `code`. */
  stateChanged(state: RingState, reason: string, code?: GatherReason): void;
  /**
   * Reports another node's join to the history. `goodbye` marks a LEAVE, `crashed` one that was sent for a dead daemon,
   * and `disk` one that was sent because of a hung disk.
   */
  joinHeard?(from: NodeId, goodbye: boolean, crashed: boolean, disk?: boolean): void;
  /**
   * Called several times per token timeout. A timer of `interval` milliseconds has fired `late` milliseconds late.
   * `paused` is the same, or 0 if that is too little for a pause.
   */
  sampled?(interval: number, paused: number, late: number): void;
  /**
   * Called when the members have lengthened the token timeout, in milliseconds, and with undefined when the configured
   * one applies again.
   */
  timeoutsAdapted?(token: number | undefined): void;
  /**
   * Called repeatedly while this node needs other timeouts than the ring has agreed on. Only a new ring can change them.
   */
  timeoutsOutdated?(reason: GatherRequest): void;
  /**
   * Called when a node, perhaps this one, is quarantined. It is called without evidence when that has ended, or any
   * withdrawal of this node.
   */
  quarantined?(node: NodeId, evidence: string | undefined): void;
  /**
   * Called before this node leaves for a quarantine. If it returns true, the node stays until `done` is called later, for
   * at most `token` plus `consensus`.
   */
  evacuate?(done: () => void): boolean;
  /** Returns whether a quarantine would keep this node from replacing a failed one, so that it has to stay. */
  needsRing?(): boolean;
  /** Returns whether this node has yet to get a vote, so that its quarantine has to end as soon as it answers pings. */
  lacksVote?(): boolean;
  /** Returns for how many milliseconds the disk has been busy with one commit of an engine. */
  commitAge?(): number;
  /** Returns whether this node cannot do its part of a majority's work, so that a sick node may be needed. */
  isImpaired?(): boolean;
  /** Returns whether this node has quorum on the ring that it has installed last. */
  isQuorate?(): boolean;
  /** Returns the quorum provider's forecast for the next ring, or undefined if there is no provider. */
  quorum?(): QuorumForecast | undefined;
  /** Called when this node cannot store a ring sequence, or has violated an invariant. The daemon must stop. */
  fatal(error: Error): void;
}

export type RingState = 'operational' | 'gather' | 'commit' | 'recovery';

/**
 * Receives a complete message of a process group: `length` bytes at `offset`, after the group prefix. The memory is
 * valid only during the call.
 */
export type Deliver = (from: NodeId, bytes: DataView, offset: number, length: number) => void;
