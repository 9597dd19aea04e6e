import type { Timer, Timers } from '../ports/runtime.js';
import type { NodeId } from '../ring.js';

/** A write fails if it is not stored after one to two times this timeout. */
const ACK_TIMEOUT_MS = 10_000;
/** After this time without progress, a report may have been lost and is requested again. */
const NACK_INTERVAL_MS = 200;

interface Waiter {
  position: number;
  overdue: boolean;
  readonly tell: (stored: boolean) => void;
}

/** Tracks each member's stored position on one ring, and calls back the writes that wait for the disks. */
export class DurableAcks {
  private readonly positions = new Map<NodeId, number>();
  private readonly failing = new Set<NodeId>();
  /** The pending writes, in order of position. */
  private waiting: Waiter[] = [];
  /** The highest position that enough disks have stored. -1 until they have the state with which the ring began. */
  private stored = -1;
  private readonly timer: Timer;
  private readonly nackTimer: Timer;

  /**
   * @param suffice returns whether a change would survive a power loss if these members had stored it
   * @param nack asks the members for their positions
   * @param held returns true to hold back all acknowledgements; polled at each report and each `nack`
   */
  constructor(
    timers: Timers,
    private readonly members: () => readonly NodeId[],
    private readonly suffice: (nodes: ReadonlySet<NodeId>) => boolean,
    nack: () => void,
    private readonly held: () => boolean,
  ) {
    this.timer = timers.timer(() => this.expire());
    this.nackTimer = timers.timer(() => {
      this.nackTimer.start(NACK_INTERVAL_MS);
      nack();
      this.advance();
    });
  }

  /** Whether enough members can write for a change to be acknowledged. */
  get possible(): boolean {
    const { failing } = this;
    return failing.size === 0 || this.suffice(new Set(this.members().filter((node) => !failing.has(node))));
  }

  isFailing(node: NodeId): boolean {
    return this.failing.has(node);
  }

  wait(position: number, tell: Waiter['tell']): void {
    if (position <= this.stored) return tell(true);
    if (!this.possible) return tell(false);
    this.waiting.push({ position, overdue: false, tell });
    if (!this.timer.running) this.timer.start(ACK_TIMEOUT_MS);
    if (!this.nackTimer.running) this.nackTimer.start(NACK_INTERVAL_MS);
  }

  /**
   * Called when a ring is synchronised. Its first commit contains all pending writes, so they now wait for position 0.
   */
  begin(): void {
    this.positions.clear();
    this.failing.clear();
    this.stored = -1;
    for (const waiter of this.waiting) waiter.position = 0;
  }

  /** Records a member's report. `position` is undefined if the member cannot write. */
  heard(from: NodeId, position: number | undefined): void {
    if (position === undefined) {
      this.failing.add(from);
      if (!this.possible) this.fail();
      return;
    }
    this.failing.delete(from);
    // Direct reports can overtake multicast ones.
    if (position < (this.positions.get(from) ?? 0)) return;
    this.positions.set(from, position);
    if (position > this.stored) this.advance();
  }

  /** Fails all pending writes, because their changes may be lost. */
  fail(): void {
    this.release(() => true, false);
  }

  private advance(): void {
    if (this.held()) return;
    const ahead: { node: NodeId; reached: number }[] = [];
    this.positions.forEach((reached, node) => {
      if (reached > this.stored) ahead.push({ node, reached });
    });
    const nodes = new Set<NodeId>();
    for (const { node, reached } of ahead.sort((a, b) => b.reached - a.reached)) {
      if (!this.suffice(nodes.add(node))) continue;
      this.stored = reached;
      return this.release((waiter) => waiter.position <= reached, true);
    }
  }

  private expire(): void {
    this.release(({ overdue }) => overdue, false);
    for (const waiter of this.waiting) waiter.overdue = true;
    if (this.waiting.length > 0) this.timer.start(ACK_TIMEOUT_MS);
  }

  private release(isDue: (waiter: Waiter) => boolean, stored: boolean): void {
    const first = this.waiting.findIndex((waiter) => !isDue(waiter));
    const due = this.waiting.splice(0, first < 0 ? this.waiting.length : first);
    if (this.waiting.length === 0) {
      this.timer.stop();
      this.nackTimer.stop();
    } else if (due.length > 0) this.nackTimer.start(NACK_INTERVAL_MS);
    for (const { tell } of due) tell(stored);
  }
}
