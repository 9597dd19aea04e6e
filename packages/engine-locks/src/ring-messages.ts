import { Session, bytes, i32, list, safeU64, struct, u64, u8, type Infer } from '@coterie/sdk';

/** The functions of the messages that the engines send to each other. */
export const RingMessage = { claimed: 0, released: 1, purged: 2 } as const;

const claim = { signal: u64, number: safeU64, owner: Session, pid: i32, mode: u8, flags: u8 };
const named = { length: u8, name: bytes('length') };

/** A program wants a lock. `mode` and `flags` are those of its request. */
export const Claimed = struct({ ...claim, ...named });

/**
 * A program no longer has a lock, or does not want it any more. `keep` is 1 if the lock stays as an orphan where it
 * can.
 */
export const Released = struct({ number: safeU64, owner: Session, keep: u8, ...named });

/** The orphans of a lock are to go. */
export const Purged = struct(named);

const Entry = struct({ fence: u64, ...claim, orphan: u8, ...named });

/** The state of the engine: the last fencing token, and the claims on each lock in their order. */
export const State = struct({ last: u64, entries: list(Entry) });
export type State = Infer<typeof State>;
