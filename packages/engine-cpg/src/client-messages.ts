import {
  MAX_NODES,
  array,
  bytes,
  list,
  message,
  padding,
  safeU64,
  slot,
  struct,
  u32,
  u64,
  type Infer,
} from '@coterie/sdk';
import { groupName, unboundedName } from './group-name.js';

export { unbounded } from './group-name.js';

/** The ids of the requests that clients send (include/corosync/ipc_cpg.h, req_cpg_types). */
export const ClientRequest = {
  JOIN: 0,
  LEAVE: 1,
  MCAST: 2,
  MEMBERSHIP: 3,
  LOCAL_GET: 4,
  ITERATION_INITIALIZE: 5,
  ITERATION_NEXT: 6,
  ITERATION_FINALIZE: 7,
  FINALIZE: 8,
  ZERO_COPY_ALLOCATE: 9,
  ZERO_COPY_FREE: 10,
  ZERO_COPY_EXECUTE: 11,
  PARTIAL_MCAST: 12,
} as const;

/** The ids of the responses that clients receive. They share one range with the ids of events (res_cpg_types). */
export const ClientResponse = {
  JOIN: 0,
  LEAVE: 1,
  MCAST: 2,
  MEMBERSHIP: 3,
  LOCAL_GET: 7,
  ITERATION_INITIALIZE: 9,
  ITERATION_NEXT: 10,
  ITERATION_FINALIZE: 11,
  FINALIZE: 12,
  PARTIAL_MCAST: 18,
} as const;

export const ClientEvent = {
  CONFIGURATION: 4,
  DELIVER: 5,
  RING: 13,
  PARTIAL_DELIVER: 17,
  /**
   * Tells a client whether the next message, which was sent with safe delivery, is stable. This event does not exist in
   * corosync, and only clients that have set {@link TELL_STABLE} receive it.
   */
  STABLE: 64,
} as const;

/**
 * The size in bytes of the longest message that is sent in one piece: 1 MiB minus the room that corosync reserves for
 * headers.
 */
export const MAX_MESSAGE = 1048576 - 1024;

/**
 * The maximum number of processes in a list that libcpg can read (CPG_MEMBERS_MAX). A longer list would overrun the
 * client's stack.
 */
export const MAX_MEMBERS = 128;

/**
 * A flag in a join request. It asks the engine to send the list of ring members after the group's first configuration
 * event (CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF).
 */
export const DELIVER_RING = 1;

/**
 * A flag in a join request that only Coterie's clients set. It asks the engine to report whether each message with safe
 * delivery is stable.
 */
export const TELL_STABLE = 0x10000;

/** The delivery guarantees that a sender may request (cpg_guarantee_t). corosync treats all of them as agreed. */
export const Guarantee = { AGREED: 2, SAFE: 3 } as const;

/** The position of a fragment within its message (lib_cpg_partial_types). */
export const Fragment = { FIRST: 1, CONTINUED: 2, LAST: 3 } as const;

/** Selects what an iteration returns: group names, one group or all groups (cpg_iteration_type_t). */
export const IterationType = { NAMES: 1, ONE_GROUP: 2, ALL: 3 } as const;

export const Join = message({ group: unboundedName, pid: slot(u32), flags: slot(u32) });
export const Leave = message({ group: unboundedName, pid: slot(u32) });

/*
 * Each message that carries data has two codecs. The sender encodes only the head and appends the data to it. The
 * receiver decodes the whole message.
 */

const mcast = { error: padding(8), guarantee: slot(u32), length: slot(u32) };
/** As in {@link PartialMcastRequest}, an unused error field extends the header to 24 bytes. */
export const McastRequestHead = message(mcast);
export const McastRequest = message({ ...mcast, data: bytes('length') });

const partialMcast = {
  error: padding(8),
  guarantee: slot(u32),
  total: slot(u32),
  length: slot(u32),
  type: slot(u32),
};
export const PartialMcastRequestHead = message(partialMcast);
export const PartialMcastRequest = message({ ...partialMcast, data: bytes('length') });
export type PartialMcastRequest = Infer<typeof PartialMcastRequest>;

/** One entry in a list of processes. `reason` is 0 if the process has neither just joined nor just left. */
export const Address = struct({ nodeId: slot(u32), pid: slot(u32), reason: slot(u32) });
export type Address = Infer<typeof Address>;

export const MembershipRequest = message({ group: unboundedName });
export const MembershipResponse = message({ count: slot(u32), members: array(Address, MAX_NODES, 'count') });

/**
 * Registers a shared buffer. The client has already created the buffer as a file of `size` bytes at `path`, which is
 * NUL-terminated (mar_req_coroipcc_zc_alloc_t).
 */
export const ZeroCopyAllocate = message({ size: u64, path: bytes(128) });
export const ZeroCopyFree = message({ size: u64, handle: u64 });
export const ZeroCopyExecute = message({ handle: u64 });

export const LocalGetResponse = message({ nodeId: slot(u32) });

export const IterationRequest = message({ group: unboundedName, type: slot(u32) });
export const IterationHandle = message({ handle: u64 });
/** One result of an iteration. In an iteration over group names, `nodeId` and `pid` are 0. */
export const IterationItem = message({ group: groupName, nodeId: u32, pid: u32 });
export type IterationItem = Infer<typeof IterationItem>;

export const Configuration = message({
  group: groupName,
  memberCount: slot(u32),
  joinedCount: slot(u32),
  leftCount: slot(u32),
  members: list(Address, 'memberCount'),
  left: list(Address, 'leftCount'),
  joined: list(Address, 'joinedCount'),
});

const deliver = { group: groupName, length: slot(u32), nodeId: slot(u32), pid: slot(u32) };
export const DeliverHead = message(deliver);
export const Deliver = message({ ...deliver, data: bytes('length') });

export const Stable = message({ stable: slot(u32) });

const partialDeliver = {
  group: groupName,
  total: slot(u32),
  length: slot(u32),
  nodeId: slot(u32),
  pid: slot(u32),
  type: slot(u32),
};
export const PartialDeliverHead = message(partialDeliver);
export const PartialDeliver = message({ ...partialDeliver, data: bytes('length') });

export const RingConfiguration = message({
  representative: slot(u32),
  sequence: safeU64,
  count: u32,
  members: list(u32, 'count'),
});
