import type { GatherReason, NodeId, QuorumForecast, RingId } from '@coterie/contract';

/** A configuration of the ring, as the layer above gets it. Node ids are in ascending order (unsigned). */
export interface Configuration {
  /**
   * A transitional configuration has the members that come from this node's old ring. Its ring id is that of the *new* ring,
   * as in corosync.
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
   * The token has arrived, and this node is about to send. True: the next member needs the messages of this visit before it acts
   * on the token, so none of them leaves behind it.
   */
  tokenArrived?(): boolean;
  /** The ring has passed the token on. Synchronisation takes its next step now. */
  tokenForwarded(): void;
  /**
   * This node has missed the beginning of a message that the members which were there before it deliver: see
   * {@link Totem.synchronised}.
   */
  missed(): void;
  /** The ring has entered a state, for this reason. `gather` comes with a code. */
  stateChanged(state: RingState, reason: string, code?: GatherReason): void;
  /** A join has come from another node; `goodbye`: it is a LEAVE; `crashed`: on behalf of a dead daemon; `disk`: its disk hangs. For the history. */
  joinHeard?(from: NodeId, goodbye: boolean, crashed: boolean, disk?: boolean): void;
  /** Several times in a token timeout: a timer of `interval` milliseconds has run out, and a pause has delayed it by `paused`. */
  sampled?(interval: number, paused: number): void;
  /** The members have lengthened the token timeout to so many milliseconds. Undefined: the configured one applies again. */
  timeoutsAdapted?(token: number | undefined): void;
  /** This node no longer needs the timeouts that were lengthened for it. It takes a new ring to shorten them. */
  timeoutsExcessive?(): void;
  /** What the quorum provider expects of the next ring; undefined if there is no provider. */
  quorum?(): QuorumForecast | undefined;
  /** This node cannot continue: it could not store a ring sequence, or its state contradicts itself. The daemon has to stop. */
  fatal(error: Error): void;
}

export type RingState = 'operational' | 'gather' | 'commit' | 'recovery';

/**
 * Takes a whole message of a process group that `from` has sent: `length` bytes at `offset`, behind the group prefix.
 * The memory is valid during the call only.
 */
export type Deliver = (from: NodeId, bytes: DataView, offset: number, length: number) => void;
