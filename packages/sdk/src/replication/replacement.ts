import type { Custody } from '../ports/custody.js';
import type { NodeId } from '../ring.js';
import { Origin } from './epoch.js';
import { whyDiscarded } from './explanations.js';
import { contains, type LogSummary } from './log-summary.js';
import type { Report } from './report.js';

const SAVE_RETRY_MS = 1000;
const TRUNCATED =
  'the other members may lack its last writes. After a crash, those were never acknowledged. If the folders of the others were replaced by old copies, keep this backup';

/** The state in memory, and the way in which it travels. */
export interface Transfer {
  /** True: the state differs from that with which every node starts. */
  changed(): boolean;
  /** The members that are still getting the state. */
  readonly loading: () => readonly NodeId[];
  /** The present state, encoded. It stays valid when the state is replaced. */
  copy(): Iterable<Uint8Array>;
  /** Takes over a copy before the first ring. @param wire the version of the engine's messages in which it was made */
  load(copy: readonly Uint8Array[], wire: number): void;
}

/** The state in this node's store. */
export interface Disk {
  /** True: no part of the state is ever in memory only. */
  readonly isWhole: boolean;
  /** True: a restart of this node would lose nothing. */
  readonly hasEverything: boolean;
  /** False: a transfer has begun to replace the state in memory, and only the store still has it. */
  readonly canSetAside: boolean;
  /** Calls `then` when the store has all changes so far, unless the ring ends before. */
  flush(then: () => void): void;
  /** Commits if the agreed time has advanced since the last commit. */
  storeTime(): void;
  /** The node is leaving. False: a last commit is underway. */
  settle(): boolean;
  /** Writes a backup before the next commit, and returns its name. Undefined: there is nothing to write, or no store. */
  setAside(label: string, warning?: string): string | undefined;
  /** Empties the store, after any backup. */
  erase(then: () => void): void;
}

interface Replica {
  readonly custody: Custody;
  readonly transfer: Transfer;
  readonly disk: Disk | undefined;
}

/** Keeps a copy of a state that the winner's is about to replace, if writes may be lost. False: it must not be replaced yet. */
export function preserve(replica: Replica, own: Report, winner: Report, changedInMinority: boolean): boolean {
  const { custody, transfer, disk } = replica;
  const why = transfer.changed() ? whyDiscarded(own, winner, changedInMinority) : undefined;
  if (why === undefined && !isInDoubt(own, winner)) return true;
  if (disk?.canSetAside === false && custody.recovery !== undefined) {
    custody.recovery.restart('it loads its own state again');
    return false;
  }
  if (why === undefined) disk?.setAside(truncatedLabel(own.log!), TRUNCATED);
  else discard(replica, why);
  return true;
}

/** An operator gives up the state of a node that was excluded. The engine then starts again, empty. */
export function giveUp(replica: Replica): void {
  const { custody, disk } = replica;
  const forget = (): void =>
    custody.save(new Uint8Array(), (saved) => {
      if (saved) custody.recovery!.restart('its state was given up');
      else custody.timer(forget).start(SAVE_RETRY_MS);
    });
  discard(replica, 'an operator has given it up');
  if (disk === undefined) forget();
  else disk.erase(forget);
}

function discard({ custody, transfer, disk }: Replica, why: string): void {
  const backup = disk?.setAside(`discarded-${Math.floor(custody.wall())}`);
  if (backup !== undefined) custody.recovery?.setAside(why, backup);
  if (backup === undefined || custody.recovery === undefined || !disk!.hasEverything)
    custody.discarded(why, transfer.copy());
}

/** Named by the last write: a later truncation keeps this backup, and a node in a crash loop writes only one. */
function truncatedLabel({ lastWrite: { ring, index, nonce } }: LogSummary): string {
  return `truncated-${ring}-${index}-${nonce}`;
}

/** A store does not know whether its last writes were acknowledged, and a log may not reach back to them. */
function isInDoubt(own: Report, winner: Report): boolean {
  if (winner.log === undefined || own.log === undefined || own.log.lastWrite.ring === 0) return false;
  const found = contains(winner.log, own.log.lastWrite);
  return found === undefined || (!found && own.version[0]?.origin !== Origin.memory);
}
