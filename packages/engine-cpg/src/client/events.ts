import type { NodeId, RingId } from '@coterie/sdk';
import { Reason } from '../ring-messages.js';

/** A member of a group. */
export interface Process {
  readonly nodeId: NodeId;
  /** The process id, or the `pid` that the process passed to `join`. */
  readonly pid: number;
}

/**
 * With `join` and `leave`, the process has asked for the change. With `process-down`, it has ended without leaving.
 * With `node-down` and `node-up`, its node has left or joined this node's ring.
 */
export type ChangeReason = 'join' | 'leave' | 'node-down' | 'node-up' | 'process-down';

export interface Change extends Process {
  readonly reason: ChangeReason;
}

/** A message of a member, which may be this process. */
export interface DeliverEvent {
  readonly type: 'deliver';
  readonly from: Process;
  readonly data: Uint8Array;
  /**
   * Set only for a message that was sent with `safe`. If true, every node that was in the ring when the message was
   * sent has it, and its members get it unless they fail. If false, the ring changed before that was certain, so nodes
   * that have left may lack the message. It is then delivered after the configuration without their members.
   */
  readonly stable?: boolean;
}

/** The members of the group from now on. All members that stay together get this event between the same messages. */
export interface ConfigurationEvent {
  readonly type: 'configuration';
  /** The members, in order of node id and pid. Each list has at most 128 processes. */
  readonly members: readonly Process[];
  readonly joined: readonly Change[];
  readonly left: readonly Change[];
}

/** The nodes of this node's ring. This event follows the first configuration and each change of the ring. */
export interface RingEvent {
  readonly type: 'ring';
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

export type GroupEvent = DeliverEvent | ConfigurationEvent | RingEvent;

const reasons: Readonly<Record<number, ChangeReason>> = {
  [Reason.JOIN]: 'join',
  [Reason.LEAVE]: 'leave',
  [Reason.NODE_DOWN]: 'node-down',
  [Reason.NODE_UP]: 'node-up',
  [Reason.PROCESS_DOWN]: 'process-down',
};

/** Converts a change. A reason that corosync does not define counts as `process-down`. */
export function change({ nodeId, pid, reason }: Process & { readonly reason: number }): Change {
  return { nodeId, pid, reason: reasons[reason] ?? 'process-down' };
}
