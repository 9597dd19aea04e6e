import type { NodeId } from '@coterie/contract';

/**
 * The settings of the protocol (corosync.conf(5), section totem), with their defaults filled in. All times are in
 * milliseconds.
 */
export interface TotemSettings {
  readonly nodeId: NodeId;
  readonly token: number;
  /** A warning is logged if a rotation takes longer. 0 disables the warning. */
  readonly tokenWarning: number;
  readonly tokenRetransmit: number;
  readonly hold: number;
  readonly join: number;
  readonly sendJoin: number;
  readonly consensus: number;
  /**
   * If all members set it, a dead one is evicted after about this time, whatever the ring's size. With 0 or without it,
   * that takes `token` plus `consensus`.
   */
  readonly failureTimeout?: number;
  /**
   * If all members set it, repeated pauses lengthen `token` up to this value, and `consensus` in proportion. The
   * maximum is 65,535.
   */
  readonly tokenMax?: number;
  /** Whether this node exchanges pings, keeps sick nodes out of the ring, and leaves if it is sick itself. */
  readonly quarantine?: boolean;
  readonly merge: number;
  readonly failRecvConst: number;
  readonly seqnoUnchangedConst: number;
  /** The token keeps circulating between messages that are closer together than this. The default is 10. */
  readonly tokenLinger?: number | undefined;
  readonly heartbeatFailuresAllowed: number;
  readonly maxNetworkDelay: number;
  readonly windowSize: number;
  readonly maxMessages: number;
  /** The same limit while no other node has messages to send. The default is {@link maxMessages}. */
  readonly maxMessagesAlone?: number;
  readonly missCountConst: number;
  /** Whether a distant ring that loses packets may request a message before {@link missCountConst} visits. */
  readonly adaptsMissCount?: boolean;
  /** The maximum number of messages that this node sends after the token at a visit. The default is 0. */
  readonly acceleratedWindow?: number;
  readonly cancelTokenHoldOnRetransmit: boolean;
  /** The votes of the nodes in the nodelist, one each by default. They decide who stays if not all nodes can. */
  readonly votes?: ReadonlyMap<NodeId, number>;
  /** Whether nodes outside the nodelist may join, because the transport learns their addresses. */
  readonly admitsUnlisted?: boolean;
  /** The maximum size of a datagram in recovery. Other datagrams are 45 bytes shorter. */
  readonly netmtu: number;
}
