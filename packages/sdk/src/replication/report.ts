import type { Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { NodeId } from '../ring.js';
import { extended } from './decoding.js';
import { EpochConfig, StateVersion, best, type EpochId } from './epoch.js';
import { LogSummary } from './log-summary.js';
import { Ring } from './sides.js';

/** What a member says of itself. */
export const Flag = {
  /** Its provider finds the ring quorate. */
  quorate: 1,
  /** Its provider may be quorate without a majority of the nodes. */
  lenient: 2,
  /** It knows of every epoch that was confirmed with its vote, and has lost nothing from its disk. */
  votes: 4,
  /** It knows that from its memory, and not from a file, which may lack the last epoch. */
  uninterrupted: 8,
  /** It knows that the state was written to. */
  used: 16,
  /** It has waited for the founding timeout. */
  timedOut: 32,
  forces: 64,
  leaving: 128,
  /** It has given up its vote, for a delegate. */
  delegates: 256,
  /** Its store has lost commits. */
  damaged: 512,
  /** It knows that the history has durable writes. */
  durable: 1024,
  /** Its store has a state of the history. */
  stored: 2048,
  /** That state comes from a backup. */
  restored: 4096,
  /** A ring has excluded it, and none has taken it in since. */
  excluded: 8192,
  /** Its release lets the next voters catch up before joint consensus. All members have to decide alike. */
  catchesUp: 16384,
  /** Its release reports the position of a state in memory. */
  countsMessages: 32768,
  /** Its code does not make the state durable. */
  volatile: 65536,
} as const;

export const REPORT = 0xfff8;

/** What a member tells the others in each synchronisation, and again when something changes. Only the first has the log. */
export const Report = extended(
  struct({
    ring: Ring,
    incarnation: u32,
    flags: u32,
    /** The last step of this ring's epoch that it has saved. */
    saved: u32,
    /** The time of day, for a history that is founded now. */
    wall: safeU64,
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
export type Report = Infer<typeof Report>;
export type Reports = ReadonlyMap<NodeId, Report>;

export function has(report: Pick<Report, 'flags'> | undefined, flag: number): boolean {
  return report !== undefined && (report.flags & flag) !== 0;
}

/** @param first a member's report in the synchronisation. Earlier releases lack the flag, and leave out the log if the state is not durable. */
export function isVolatile(first: Report): boolean {
  return has(first, Flag.volatile) || (has(first, Flag.catchesUp) && first.log === undefined);
}

export function flagsOf(set: Readonly<Partial<Record<keyof typeof Flag, boolean>>>): number {
  let flags = 0;
  for (const name in set) if (set[name as keyof typeof Flag]) flags |= Flag[name as keyof typeof Flag];
  return flags;
}

/** Undefined: the member is empty. */
export function historyOf({ version, config }: Report): EpochId | undefined {
  return (version[0] ?? config[0])?.id;
}

export function longestList(reports: Reports): readonly NodeId[] {
  return best([...reports.values()], (a, b) => a.listed.length - b.listed.length)?.listed ?? [];
}
