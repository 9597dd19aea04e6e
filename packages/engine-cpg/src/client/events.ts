import type { NodeId, RingId } from '@coterie/sdk';
import { Reason } from '../ring-messages.js';

/** A member of a group. */
export interface Process {
  readonly nodeId: NodeId;
  /** The process id, or the `pid` that the process passed to `join`. */
  readonly pid: number;
}

/**
 * Why a process joined or left a group:
 * - `join` or `leave`: the process requested the change.
 * - `process-down`: the process ended without leaving.
 * - `node-down` or `node-up`: the process's node left or joined this node's ring.
 */
export type ChangeReason = 'join' | 'leave' | 'node-down' | 'node-up' | 'process-down';

export interface Change extends Process {
  readonly reason: ChangeReason;
}

/** A message from a member of the group. The sender may be this process. */
export interface DeliverEvent {
  readonly type: 'deliver';
  readonly from: Process;
  readonly data: Uint8Array;
  /**
   * Present only if the message was sent with the option `safe`.
   *
   * If true, every node that was in the ring when the message was sent has received it. The group's members on those
   * nodes receive it too, unless they fail.
   *
   * If false, the ring changed before that was certain, so nodes that have left may not have received the message. The
   * message is then delivered after the configuration event that removes the members on those nodes.
   */
  readonly stable?: boolean;
}

/**
 * Reports the new membership of the group. All members that stay together receive this event at the same position in
 * the message order.
 */
export interface ConfigurationEvent {
  readonly type: 'configuration';
  /** The members, ordered by node id and pid. Each list in this event contains at most 128 processes. */
  readonly members: readonly Process[];
  readonly joined: readonly Change[];
  readonly left: readonly Change[];
}

/**
 * Reports which nodes are in this node's ring. The event follows the first configuration event, and every change of the
 * ring.
 */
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
