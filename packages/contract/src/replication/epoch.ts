import type { Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';

// In this folder, a participant (`Custody.speakers`) is a ring member that runs the engine. The protocol (`Custodian`)
// is the object that applies the rules to one engine, and the host (`Custody`) is what the executive offers to it: the
// nodelist, the quorum and files.

/**
 * Identifies an epoch, which is Raft's term. `founded` (milliseconds since 1970) and `nonce` identify the history that
 * it belongs to. `generation` rises with each force. docs/internals/replication.md defines the other terms of this folder.
 */
export const EpochId = struct({ founded: safeU64, epoch: safeU64, nonce: u32, generation: u32 });
export type EpochId = Infer<typeof EpochId>;

/** The history of every state that was founded without epochs. It is older than all others. */
export const BEFORE_EPOCHS: EpochId = { founded: 1, nonce: 0, generation: 0, epoch: 0 };

/** Returns the identity of an epoch's history as text. Archives use it as the name of a folder. */
export function historyName({ founded, nonce }: EpochId = BEFORE_EPOCHS): string {
  return `${founded}-${nonce}`;
}

export function sameHistory(a: EpochId | undefined, b: EpochId | undefined): boolean {
  return a !== undefined && a.founded === b?.founded && a.nonce === b.nonce;
}

/** Positive if `a` ranks higher: the history that was founded first, and within a history the later epoch. */
export function compareEpochs(a: EpochId, b: EpochId): number {
  return b.founded - a.founded || b.nonce - a.nonce || a.generation - b.generation || a.epoch - b.epoch;
}

/**
 * `delegate` casts the vote of `voter`, which has no disk and has left gracefully. `incarnation` is set once the voter
 * is back: the vote then counts only on a ring with that incarnation, which may be voting for itself by now.
 */
const Delegation = struct({ voter: u32, delegate: u32, incarnation: u32 });
export type Delegation = Infer<typeof Delegation>;

/** What the members of an epoch have agreed on. */
export const EpochConfig = struct({
  id: EpochId,
  /**
   * The epoch of the state with which this epoch began (`source`), and with which this generation began (`fork`). 0 for
   * an empty or restored state.
   */
  source: safeU64,
  fork: safeU64,
  /** Counts the changes within the epoch, from 1. */
  step: u32,
  /** 1 if the ring had no majority of the voters, and relied on the quorum provider. */
  minority: u32,
  memberCount: u32,
  voterCount: u32,
  nextCount: u32,
  delegationCount: u32,
  members: list(u32, 'memberCount'),
  voters: list(u32, 'voterCount'),
  /** The next voters. Not empty during joint consensus, when decisions need a majority of both lists. */
  next: list(u32, 'nextCount'),
  delegations: list(Delegation, 'delegationCount'),
});
export type EpochConfig = Infer<typeof EpochConfig>;

/** Whether the engine's rollout is complete: each listed node is a voter. */
export function isRolledOut(config: EpochConfig | undefined, listed: readonly number[]): boolean {
  return listed.every((node) => config?.voters.includes(node));
}

export function compareConfigs(a: EpochConfig, b: EpochConfig): number {
  return compareEpochs(a.id, b.id) || a.step - b.step;
}

/**
 * Where the state of a node comes from. Within an epoch the higher one wins. `partialDisk` lacks what was in memory
 * only.
 */
export const Origin = { partialDisk: 0, disk: 1, memory: 2 } as const;

/**
 * The version of a node's complete state. `position` orders the states of one epoch and origin: it counts the changes
 * in a store, or the messages applied to a state in memory.
 */
export const StateVersion = struct({ id: EpochId, position: safeU64, origin: u32 });
export type StateVersion = Infer<typeof StateVersion>;

/** Resets the message count, which means nothing once the state gets another epoch or origin. */
export function withoutMessageCount(version: StateVersion): StateVersion {
  return version.origin === Origin.memory ? { ...version, position: 0 } : version;
}

export function compareVersions(a: StateVersion | undefined, b: StateVersion | undefined): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined);
  return compareEpochs(a.id, b.id) || a.origin - b.origin || a.position - b.position;
}

/** Returns the maximum according to `compare`, and the first one in case of a tie. */
export function best<T>(all: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  return all.reduce<T | undefined>((a, b) => (a === undefined || compare(b, a) > 0 ? b : a), undefined);
}
