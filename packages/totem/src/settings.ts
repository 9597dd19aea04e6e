import type { NodeId } from '@coterie/contract';

/** The settings of the protocol (corosync.conf(5), section totem), with their defaults filled in. All times are in milliseconds. */
export interface TotemSettings {
  readonly nodeId: NodeId;
  readonly token: number;
  /** The log has a warning if the token takes longer; 0 for no warning. */
  readonly tokenWarning: number;
  readonly tokenRetransmit: number;
  readonly hold: number;
  readonly join: number;
  readonly sendJoin: number;
  readonly consensus: number;
  /** If all members have it, a dead one costs about so long at any size of the ring. 0 or absent: `token` plus `consensus`. */
  readonly failureTimeout?: number;
  /** If all members have it, repeated pauses lengthen `token` up to this, and `consensus` in proportion. At most 65,535. */
  readonly tokenMax?: number;
  readonly merge: number;
  readonly failRecvConst: number;
  readonly seqnoUnchangedConst: number;
  readonly heartbeatFailuresAllowed: number;
  readonly maxNetworkDelay: number;
  readonly windowSize: number;
  readonly maxMessages: number;
  /** The same while no other node has messages to send; {@link maxMessages} unless told. */
  readonly maxMessagesAlone?: number;
  readonly missCountConst: number;
  /** Of the messages that this node sends at a visit, so many at most leave behind the token; 0 unless told. */
  readonly acceleratedWindow?: number;
  readonly cancelTokenHoldOnRetransmit: boolean;
  /** The votes of the nodes in the nodelist, where a node has one unless told. They decide who stays if not all can. */
  readonly votes?: ReadonlyMap<NodeId, number>;
  /** True: nodes outside the nodelist may join, because the transport learns their addresses. */
  readonly admitsUnlisted?: boolean;
  /** The most bytes of a datagram in recovery. Otherwise datagrams are 45 bytes shorter. */
  readonly netmtu: number;
}
