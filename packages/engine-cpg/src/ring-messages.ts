import { MAX_NODES, array, bytes, list, message, padding, slot, struct, u32, type Infer } from '@coterie/sdk';
import { groupName } from './group-name.js';

/** The ids of the messages that cpg (service 2) sends on the ring (exec/cpg.c, enum cpg_message_req_types). */
export const RingMessage = {
  JOIN: 0,
  LEAVE: 1,
  JOIN_LIST: 2,
  MCAST: 3,
  DOWN_LIST_OLD: 4,
  DOWN_LIST: 5,
  PARTIAL_MCAST: 6,
} as const;

/** The reasons for which a process has joined or left (lib_cpg_confchg_reason). */
export const Reason = { JOIN: 1, LEAVE: 2, NODE_DOWN: 3, NODE_UP: 4, PROCESS_DOWN: 5 } as const;

/**
 * The body of JOIN and LEAVE, which announce that a process on the sending node joins or leaves a group. Receivers
 * ignore `reason` in a JOIN.
 */
export const Membership = message({ group: groupName, pid: slot(u32), reason: slot(u32) });

/**
 * The body of JOIN_LIST, which lists all processes on the sending node. The list starts at byte 24, because the body
 * begins with an unused error field.
 */
export const JoinList = message({
  error: padding(8),
  processes: list(struct({ pid: slot(u32), group: groupName })),
});
export type JoinList = Infer<typeof JoinList>;

/**
 * The body of DOWN_LIST, which lists the ring members that the sender has lost since its last configuration. Receivers
 * ignore this list and compute their own.
 */
export const DownList = message({
  oldMembers: slot(u32),
  leftNodes: slot(u32),
  nodes: array(u32, MAX_NODES, 'leftNodes'),
});

/**
 * Identifies the connection that sent a message. Receivers ignore `sourceNode`, and use the sender's node id as the
 * ring reports it.
 */
const source = { sourceNode: slot(u32), sourceConnection: slot(u32) };

const mcast = { group: groupName, length: slot(u32), pid: slot(u32), ...source };
/** The fields of an MCAST message that precede its data. */
export const McastHead = message(mcast);
export const Mcast = message({ ...mcast, data: bytes('length') });
export type Mcast = Infer<typeof Mcast>;

const partial = {
  group: groupName,
  total: slot(u32),
  length: slot(u32),
  pid: slot(u32),
  type: slot(u32),
  ...source,
};
/**
 * The head of one fragment of a message that is too long for a single MCAST. `total` is the length of the whole
 * message.
 */
export const PartialMcastHead = message(partial);
export const PartialMcast = message({ ...partial, data: bytes('length') });
export type PartialMcast = Infer<typeof PartialMcast>;
