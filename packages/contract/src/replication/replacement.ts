import type { Custody } from '../ports/custody.js';
import type { NodeId } from '../ring.js';
import { Origin } from './epoch.js';
import { whyDiscarded } from './explanations.js';
import { contains, type LogSummary } from './log-summary.js';
import type { Report } from './report.js';

const SAVE_RETRY_MS = 1000;
const TRUNCATED =
  'the other members may lack its last writes. After a crash, those were never acknowledged. If the folders of the others were replaced by old copies, keep this backup';

/** Access to the state in memory and its transfer. */
export interface Transfer {
  /** Whether the state differs from the initial state. */
  changed(): boolean;
  /** Returns the members that are still receiving the state. */
  readonly loading: () => readonly NodeId[];
  /** Returns the current state, encoded. The copy stays valid when the state is replaced. */
  copy(): Iterable<Uint8Array>;
  /**
   * Loads a copy before the first ring.
   * @param wire the wire version in which the copy was encoded
   */
  load(copy: readonly Uint8Array[], wire: number): void;
}

/** The state in this node's store. */
export interface Disk {
  /** Whether the whole state is always durable, with no part in memory only. */
  readonly isWhole: boolean;
  /** Whether a restart of this node would lose nothing. */
  readonly hasEverything: boolean;
  /**
   * Whether the state can be backed up. False once a transfer has begun to overwrite it in memory and only the store
   * has it.
   */
  readonly canSetAside: boolean;
  /** Calls `then` when the store has all changes so far, unless the ring ends before. */
  flush(then: () => void): void;
  /** Commits if the agreed time has advanced since the last commit. */
  storeTime(): void;
  /** Makes the final commits of a leaving node. Returns false while one is in flight. */
  settle(): boolean;
  /**
   * Writes a backup before the next commit, and returns its name. Returns undefined if there is nothing to write, or no
   * store.
   */
  setAside(label: string, warning?: string): string | undefined;
  /** Empties the store, after any backup. */
  erase(then: () => void): void;
}

interface Replica {
  readonly custody: Custody;
  readonly transfer: Transfer;
  readonly disk: Disk | undefined;
}

/**
 * Backs up this node's state before the winner's replaces it, if writes may be lost. Returns false if the state must
 * not be replaced yet.
 */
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

/** Discards an excluded node's state at an operator's request. The engine then restarts empty. */
export function giveUp(replica: Replica): void {
  const { custody, disk } = replica;
  const forget = (): void =>
    custody.save(new Uint8Array(), (saved) => {
      if (saved) custody.recovery.restart('its state was given up');
      else custody.timer(forget).start(SAVE_RETRY_MS);
    });
  discard(replica, 'an operator has given it up');
  if (disk === undefined) forget();
  else disk.erase(forget);
}

function discard({ custody, transfer, disk }: Replica, why: string): void {
  const backup = disk?.setAside(`discarded-${Math.floor(custody.wall())}`);
  if (backup !== undefined) custody.recovery.setAside(why, backup);
  if (backup === undefined || !disk!.hasEverything) custody.discarded(why, transfer.copy());
}

/**
 * Names a backup after the last write, so that a later truncation keeps it, and a node in a crash loop writes only one.
 */
function truncatedLabel({ lastWrite: { ring, index, nonce } }: LogSummary): string {
  return `truncated-${ring}-${index}-${nonce}`;
}

/**
 * Whether the winner may lack an acknowledged write: a store does not know whether its last writes were acknowledged,
 * and a log may not reach back to them.
 */
function isInDoubt(own: Report, winner: Report): boolean {
  if (winner.log === undefined || own.log === undefined || own.log.lastWrite.ring === 0) return false;
  const found = contains(winner.log, own.log.lastWrite);
  return found === undefined || (!found && own.version[0]?.origin !== Origin.memory);
}
