import { Session, f64, rest, safeU64, struct, u32 } from '@coterie/sdk';
import { KEY, KEY_AND_DATA, NAME } from './fields.js';
import { Limits } from './wire.js';

/*
 * What the members say to each other. `session` is the program that has asked. `accepted` is the quorate ring on which
 * its node has taken the request: on another ring nobody carries it out, because the cluster may have split since.
 */

export const RingMessage = {
  open: 0,
  close: 1,
  unlink: 2,
  keep: 3,
  write: 4,
  expire: 5,
  delete: 6,
  catchUp: 7,
  retain: 8,
  offer: 9,
  recover: 10,
} as const;

/** Sequence 0: there was no quorum. */
const Accepted = struct({ sequence: safeU64, representative: u32 });

/** The first fields of each message that depends on quorum. */
const PROPOSAL = { session: Session, accepted: Accepted };

export const OpenMessage = struct({ ...PROPOSAL, limits: Limits, keepFor: safeU64, create: u32, ...NAME });
export const CloseMessage = struct({ session: Session, table: safeU64 });
export const UnlinkMessage = struct({ ...PROPOSAL, ...NAME });
export const KeepMessage = struct({ ...PROPOSAL, table: safeU64, keepFor: safeU64 });
/** `until` is `expires` in the agreed time. */
export const WriteMessage = struct({
  ...PROPOSAL,
  table: safeU64,
  ifVersion: safeU64,
  expires: safeU64,
  until: f64,
  updated: safeU64,
  offset: safeU64,
  flags: u32,
  ...KEY_AND_DATA,
});
export const ExpireMessage = struct({
  ...PROPOSAL,
  table: safeU64,
  expires: safeU64,
  until: f64,
  flags: u32,
  ...KEY,
});
export const DeleteMessage = struct({ ...PROPOSAL, table: safeU64, ifVersion: safeU64, flags: u32, ...KEY });
export const CatchUpMessage = struct(PROPOSAL);
/** The table that nobody has had open since the change `closed` ends at `until`. The first of these messages counts. */
export const RetainMessage = struct({ table: safeU64, closed: safeU64, until: f64 });
/** The number of the last change in the sender's copy of the tables in memory, or 0 without one. */
export const OfferMessage = struct({ accepted: Accepted, last: safeU64 });
/** A piece of the best copy. Together, the pieces are its entries, each after its size. */
export const RecoverMessage = struct({ accepted: Accepted, isLast: u32, data: rest });
