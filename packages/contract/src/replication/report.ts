import type { Codec, Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { NodeId } from '../ring.js';
import { extended } from './decoding.js';
import { EpochConfig, StateVersion, best, sameHistory, type EpochId } from './epoch.js';
import { LogSummary } from './log-summary.js';
import { Ring } from './sides.js';

/**
 * The flags of a report. Each describes the reporting member. Bit 30 is reserved: when the other bits have run out, it
 * will announce a further message with more flags.
 */
export const Flag = {
  /** The member's quorum provider finds the ring quorate. */
  quorate: 1,
  /** The member's quorum provider may be quorate without a majority of the nodes. */
  lenient: 2,
  /** The member may vote: it knows every epoch that it has confirmed, and has lost nothing from its disk. */
  votes: 4,
  /** The member knows its epochs from memory, not from a file, which may lack the last one. */
  uninterrupted: 8,
  /** The member knows that the state was written to. */
  used: 16,
  /** The member's founding timeout has expired. */
  timedOut: 32,
  forces: 64,
  leaving: 128,
  /** The member has given up its vote to a delegate. */
  delegates: 256,
  /** The member's store has lost commits. */
  damaged: 512,
  /** The member knows that the history has durable writes. */
  durable: 1024,
  /** The member's store has a state of this history. */
  stored: 2048,
  /** The stored state comes from a backup. */
  restored: 4096,
  /** A ring has excluded the member, and none has admitted it since. */
  excluded: 8192,
  /** The member's version of the engine is not durable. */
  volatile: 65536,
  /** The member has seen each non-voter of its last epoch leave. */
  nonVotersLeft: 262144,
  /** The member has seen a non-voter get the state again after a restart, outside any epoch. */
  nonVoterReturned: 524288,
  /** The member's nodelist comes from discovery. The next two flags count only if all members have this one. */
  discovers: 4194304,
  /** All replicas that discovery still lists are on the ring, so the member waits for no other. */
  allPresent: 8388608,
  /** The member has moved to another id, and has kept the vote of its former one. The report contains that id. */
  moved: 16777216,
  /** The member's process was a member of the last epoch that it knows, under its present id or a former one. */
  tookPart: 67108864,
  /**
   * The member waits if it may have missed an epoch during a rollout. It counts only if all members have it, which is
   * part of the format. An ephemeral state never waits.
   */
  awaitsLaterEpoch: 134217728,
  /**
   * The member does not wait for a replica without the engine that has taken over a voter's id. It counts only if all
   * members have it, which is part of the format.
   */
  givesUpVoters: 268435456,
} as const;

/**
 * Bits 14, 15, 17, 20, 21 and 25 of the flags, which every report sets. A node refuses the sender of a
 * report that lacks one of them.
 */
export const CURRENT_RULES = 0x232c000;

export const REPORT = 0xfff8;

const Encoded = extended(
  struct({
    ring: Ring,
    incarnation: u32,
    flags: u32,
    /** The last configuration step of this ring's epoch that the member has saved. */
    saved: u32,
    /**
     * The format has no further field, so with `Flag.moved` the former id replaces the wall clock. Only a
     * founding reads the clock, and a ring with a member that has moved founds nothing.
     */
    wallOrFormerId: safeU64,
    versionCount: u32,
    configCount: u32,
    listedCount: u32,
    version: list(StateVersion, 'versionCount'),
    config: list(EpochConfig, 'configCount'),
    listed: list(u32, 'listedCount'),
  }),
  'log',
  LogSummary,
);

/**
 * What a member multicasts in each synchronisation, and again when something changes. Only the first report on a ring
 * has the log.
 */
export interface Report extends Omit<Infer<typeof Encoded>, 'wallOrFormerId'> {
  /** The member's wall clock in milliseconds since 1970, used if a history is founded now. 0 with `Flag.moved`. */
  readonly wall: number;
  /** With `Flag.moved`, the id whose vote the member still casts. */
  readonly formerId?: NodeId | undefined;
}
export const Report: Codec<Report> = {
  size: (report) => Encoded.size({ ...report, wallOrFormerId: 0 }),
  encode: (report, into, offset) =>
    Encoded.encode({ ...report, wallOrFormerId: report.formerId ?? report.wall }, into, offset),
  decode(from, offset, length) {
    const result = Encoded.decode(from, offset, length);
    if (!result.ok) return result;
    const { wallOrFormerId, ...rest } = result.value;
    const named = has(rest, Flag.moved) ? { wall: 0, formerId: wallOrFormerId } : { wall: wallOrFormerId };
    return { ok: true, value: { ...rest, ...named } };
  },
};
export type Reports = ReadonlyMap<NodeId, Report>;

export function has(report: Pick<Report, 'flags'> | undefined, flag: number): boolean {
  return report !== undefined && (report.flags & flag) !== 0;
}

/** Whether a message of a synchroniser is the report of an SDK before 0.1.9, which decides by other rules. */
export function isOutdatedReport(fn: number, message: unknown): boolean {
  return fn === REPORT && ((message as Report).flags & CURRENT_RULES) !== CURRENT_RULES;
}

export function flagsOf(set: Readonly<Partial<Record<keyof typeof Flag, boolean>>>): number {
  let flags = 0;
  for (const name in set) if (set[name as keyof typeof Flag]) flags |= Flag[name as keyof typeof Flag];
  return flags;
}

export function allHave(reports: Reports, flag: number): boolean {
  return [...reports.values()].every((report) => has(report, flag));
}

/** Returns the epoch id that identifies the member's history, or undefined if the member is empty. */
export function historyOf({ version, config }: Report): EpochId | undefined {
  return (version[0] ?? config[0])?.id;
}

/** Whether no listed node has been in the last epoch of a member's state, or the member is giving that state up. */
export function isProvisional(report: Report | undefined): boolean {
  const config = report?.config[0];
  if (report === undefined || config === undefined || report.listed.length === 0) return false;
  return (
    !config.members.some((node) => report.listed.includes(node)) || !sameHistory(config.id, historyOf(report))
  );
}

export function longestList(reports: Reports): readonly NodeId[] {
  return best([...reports.values()], (a, b) => a.listed.length - b.listed.length)?.listed ?? [];
}
