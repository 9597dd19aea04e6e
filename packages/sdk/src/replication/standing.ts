import type { Codec, Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { Ring } from './sides.js';

/**
 * Names a state and its age. `founded` (milliseconds since 1970) and `nonce` are its identity. `generation` rises when a ring goes on
 * without the latest state. `epoch` is the sequence of the last writable ring.
 */
export const Stamp = struct({ founded: safeU64, epoch: safeU64, nonce: u32, generation: u32 });
export type Stamp = Infer<typeof Stamp>;

/** The identity of every state that comes from a release without identities. It is older than all others. */
export const INHERITED: Stamp = { founded: 1, nonce: 0, generation: 0, epoch: 0 };

export function sameIdentity(a: Stamp, b: Stamp): boolean {
  return a.founded === b.founded && a.nonce === b.nonce;
}

/** Positive if `a` wins: the older identity, and within an identity the later state. */
export function compareStamps(a: Stamp, b: Stamp): number {
  return b.founded - a.founded || b.nonce - a.nonce || a.generation - b.generation || a.epoch - b.epoch;
}

/**
 * `heir` votes for `seat`, a node that has left in order and has lost its memory. `life` is not 0 once the node is back: the vote then
 * counts only together with that process, which may vote by itself by now.
 */
const Proxy = struct({ seat: u32, heir: u32, life: u32 });
export type Proxy = Infer<typeof Proxy>;

/** What the members of a writable ring have agreed on. */
export const Standing = struct({
  stamp: Stamp,
  /** The epoch of the state with which this epoch began, and with which this generation began. 0: an empty one. */
  source: safeU64,
  fork: safeU64,
  /** Counts the changes within the epoch, from 1. */
  step: u32,
  /** 1: the ring had no majority of the voters, and relied on the quorum provider. */
  minority: u32,
  memberCount: u32,
  voterCount: u32,
  nextCount: u32,
  proxyCount: u32,
  members: list(u32, 'memberCount'),
  voters: list(u32, 'voterCount'),
  /** Not empty while the voters change: decisions then need a majority of both lists. */
  next: list(u32, 'nextCount'),
  proxies: list(Proxy, 'proxyCount'),
});
export type Standing = Infer<typeof Standing>;

export function compareStandings(a: Standing, b: Standing): number {
  return compareStamps(a.stamp, b.stamp) || a.step - b.step;
}

/** Where the data of a node comes from. Within an epoch the higher grade wins. */
export const Grade = { partlyRestored: 0, restored: 1, live: 2 } as const;

/** The complete state that a node has. `position` orders states of one epoch that were restored from disks. */
const Holding = struct({ stamp: Stamp, position: safeU64, grade: u32 });
export type Holding = Infer<typeof Holding>;

export function compareHoldings(a: Holding | undefined, b: Holding | undefined): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined);
  return compareStamps(a.stamp, b.stamp) || a.grade - b.grade || a.position - b.position;
}

export const Flag = {
  /** Its provider finds the ring quorate. */
  quorate: 1,
  /** Its provider may be quorate without a majority of the nodes. */
  lenient: 2,
  /** It knows of every epoch that was confirmed with its vote. */
  remembers: 4,
  /** It remembers from its memory, and not from a file, which may lack the last epoch. */
  unbroken: 8,
  /** It knows that the state was written to. */
  used: 16,
  /** It has waited for the founding timeout. */
  impatient: 32,
  forces: 64,
  leaving: 128,
  /** It has given up its vote, for an heir. */
  bequeaths: 256,
  /** It had stored the state, and cannot read it. */
  damaged: 512,
} as const;

export const REPORT = 0xfff8;

/** What a member tells the others in each synchronisation, and again when something changes. */
export const Report = struct({
  ring: Ring,
  life: u32,
  flags: u32,
  /** The last step of this ring's epoch that it has saved. */
  saved: u32,
  /** The time of day, for a state that is founded now. */
  wall: safeU64,
  holdingCount: u32,
  standingCount: u32,
  listedCount: u32,
  holding: list(Holding, 'holdingCount'),
  standing: list(Standing, 'standingCount'),
  listed: list(u32, 'listedCount'),
});
export type Report = Infer<typeof Report>;

export function has({ flags }: Pick<Report, 'flags'>, flag: number): boolean {
  return (flags & flag) !== 0;
}

export function decoded<T>(codec: Codec<T>, bytes: Uint8Array): T | undefined {
  const result = codec.decode(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  return result.ok ? result.value : undefined;
}
