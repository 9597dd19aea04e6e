import {
  boundedString,
  i32,
  list,
  message,
  safeU64,
  slot,
  struct,
  u16,
  u32,
  u64,
  type Infer,
} from '@coterie/sdk';

/*
 * What programs and the engine say to each other. The layout is that of C structs on x86-64, so that programs in C can
 * use it too.
 *
 * The engine answers each request at once, with a cs_error_t and no body. Whatever happens to a lock later comes as an
 * event with the number that the program has chosen for it. Numbers are chosen separately on each connection, and each
 * has to be higher than those before it.
 */

/** The number of the service. */
export const SERVICE = 80;

/** The length of the longest name in bytes of UTF-8. The shortest has 1. */
export const LONGEST_NAME = 255;
/** The maximum number of claims in the cluster, on all locks together. */
export const MOST_CLAIMS = 50_000;
/** The maximum number of locks that a program can have or wait for, and the most that it can follow. */
export const MOST_OF_A_PROGRAM = 10_000;

export const LockRequest = {
  claim: 0,
  release: 1,
  list: 2,
  purge: 3,
  watch: 4,
  unwatch: 5,
  heartbeats: 6,
} as const;
export const LockEvent = {
  granted: 0,
  denied: 1,
  lost: 2,
  wanted: 3,
  listed: 4,
  holder: 5,
  renumbered: 6,
  heartbeat: 7,
} as const;

export const Mode = { shared: 1, exclusive: 2 } as const;

/** What a program may ask for besides the lock. The sum of some of these. */
export const Flag = {
  /** The program gets the lock at once, or {@link Denied}. */
  ifAvailable: 1,
  /**
   * The lock stays when the program dies, as an orphan, until somebody purges it. While the lock has an orphan, another
   * request with this flag is denied.
   */
  keep: 2,
  /** Takes the lock from those that have it, orphans included, and gets it before all that wait. */
  steal: 4,
} as const;

/**
 * The `signal` of a claim whose holder runs another program under the lock. Ending that program takes time, so the lock
 * gets a longer lock-delay. This is no {@link Flag}, because members drop a claim with a flag that they do not know.
 */
export const RUNS_PROGRAM = 0xffff_ffff_ffff_fffen;

/** As C's `struct { uint16_t length; char value[256]; }`. UTF-8, which may contain a NUL. */
const Name = boundedString(u16, 256);

/**
 * A program wants a lock. {@link Granted} or {@link Denied} follows.
 *
 * NO_RESOURCES: there are too many claims. TRY_AGAIN: `ifAvailable`, and this partition has no quorum. NAME_TOO_LONG,
 * INVALID_PARAM (no name, or an unknown mode), BAD_FLAGS. EXIST: the number is not higher than those before it.
 */
export const Claim = message({
  number: safeU64,
  /** Any number, or {@link RUNS_PROGRAM}. Programs that have the lock get it with {@link Wanted}. */
  signal: u64,
  /** One of {@link Mode}. */
  mode: u32,
  /** Some of {@link Flag}. */
  flags: u32,
  name: Name,
});

/**
 * The program no longer needs a lock, or no longer waits for it. No event about the claim follows the answer.
 * NOT_EXIST: there is no such claim.
 */
export const Release = message({
  number: safeU64,
  /** 1: if the program has the lock with `keep`, the lock becomes an orphan, as if the program had died. */
  orphan: u32,
});

/**
 * Returns the claims on one lock, or on all for an empty name: {@link Listed} comes some times, and then the answer.
 */
export const List = message({ number: safeU64, name: Name });

/** Removes the orphans of a lock. NOT_EXIST: it has none. */
export const Purge = message({ name: Name });

/**
 * The program follows who has the lock: {@link Holder} comes at once, and with each change. The numbers are separate
 * from those of claims. EXIST: the number is in use. NO_RESOURCES, NAME_TOO_LONG, INVALID_PARAM.
 */
export const Watch = message({ number: safeU64, name: Name });

/** NOT_EXIST: there is no such watch. */
export const Unwatch = message({ number: safeU64 });

/**
 * The program has the lock. After a change of the ring the grant gets a new fencing token, which comes as event
 * `renumbered` with the same layout.
 */
export const Granted = message({
  number: safeU64,
  /** The fencing token: each later grant has a higher one. */
  fence: u64,
});

/**
 * The answer to the request `heartbeats`, which has no body, and from then on an event while the program has claims.
 */
export const Heartbeat = message({
  /** Milliseconds without a heartbeat or a grant after which the program has to give up its locks. */
  timeout: u32,
  /** Further milliseconds that it has to stop its work. */
  grace: u32,
});
export type Heartbeat = Infer<typeof Heartbeat>;

export const DeniedReason = {
  /** With `ifAvailable`: others have the lock, or wait for it. */
  taken: 1,
  /** With `keep`: the lock has an orphan. */
  orphan: 2,
  /** There are too many claims in the cluster. */
  tooMany: 3,
  /** With `ifAvailable`: this partition has lost quorum. */
  noQuorum: 4,
} as const;

/** The program does not get the lock, and no longer waits for it. */
export const Denied = message({ number: safeU64, reason: u32 });

export const LostReason = {
  /** This partition has lost quorum, so another part may give the lock to others. */
  noQuorum: 1,
  /** Another program has taken the lock with `steal`. */
  stolen: 2,
  /**
   * The node is stopping, and waits for a limited time until the program has ended its work and released the lock. Only
   * programs that have asked for heartbeats receive this reason.
   */
  stopping: 3,
} as const;

/**
 * The program no longer has the lock. It can lose a lock before it was told that it has it. It also loses all its locks
 * when its connection ends.
 */
export const Lost = message({ number: safeU64, reason: u32 });

/** Another program waits for a lock that this one has. */
export const Wanted = message({
  number: safeU64,
  /** As in {@link Claim}. */
  signal: u64,
  mode: u32,
});

export const ClaimState = { waits: 0, held: 1, orphan: 2 } as const;

export const Listing = struct({
  /** 0 for a claim that waits. */
  fence: u64,
  nodeId: u32,
  /** -1: unknown. */
  pid: i32,
  mode: u32,
  /** One of {@link ClaimState}. */
  state: u32,
  name: Name,
});
export type Listing = Infer<typeof Listing>;

/** Claims in the order in which they get their lock. `number` is that of the request {@link List}. */
export const Listed = message({ number: safeU64, count: slot(u32), items: list(Listing, 'count') });

/** Who has the lock, as this node knows it. If several programs share it, the one that has had it longest. */
export const Holder = message({
  number: safeU64,
  /** 0: nobody, or this partition has no quorum. */
  fence: u64,
  nodeId: u32,
  /** -1: unknown. */
  pid: i32,
  /** 1: the program of this connection has the lock. */
  mine: u32,
});
