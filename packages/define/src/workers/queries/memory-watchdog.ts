import type { Timer, Timers } from '@coterie/contract';
import { FINISHED, RESERVE_BYTES, RUNNING, THREAD_ID } from './protocol.js';
import { processMemory, stateOf } from './thread-statistics.js';

const MIB_BYTES = 1024 * 1024;
/** Any query may fill the young generation. The allowance shrinks as the reserve is used up. */
const ALLOWANCE_BYTES = 16 * MIB_BYTES;
const MIN_ALLOWANCE_BYTES = 4 * MIB_BYTES;
/** The samples are close enough for a thread that allocates this fast. */
const BYTES_PER_MS = 4 * MIB_BYTES;
const MIN_INTERVAL_MS = 4;

/**
 * Notices a query that is about to fill the node's container. There the kernel would kill the process, with all
 * engines, long before the thread has reached the limit of its heap.
 */
export class MemoryWatchdog {
  private readonly timer: Timer;
  private last: { readonly bytes: number; readonly pageFaults: number; readonly own: number } | undefined;
  /** The thread's part of the growth of the process, by its share of the page faults. */
  private grownBytes = 0;

  constructor(
    timers: Timers,
    private readonly progress: Int32Array,
    private readonly limitBytes: number,
    private readonly exceeded: () => void,
  ) {
    this.timer = timers.timer(() => this.sample());
  }

  /** Has no effect while it runs. */
  start(): void {
    if (this.last === undefined) this.sample();
  }

  stop(): void {
    this.last = undefined;
    this.grownBytes = 0;
    this.timer.stop();
  }

  private sample(): void {
    const now = { own: stateOf(this.progress[THREAD_ID]!).pageFaults, ...processMemory() };
    if (Atomics.load(this.progress, RUNNING) === FINISHED) return;
    const { last = now } = this;
    const share = Math.min(1, (now.own - last.own) / Math.max(1, now.pageFaults - last.pageFaults));
    const growth = now.bytes - last.bytes;
    const freeBytes = this.limitBytes - RESERVE_BYTES - now.bytes;
    this.last = now;
    this.grownBytes = Math.max(0, this.grownBytes + Math.min(growth, share * growth));
    const isGreedy = this.grownBytes >= Math.max(MIN_ALLOWANCE_BYTES, ALLOWANCE_BYTES + freeBytes);
    if (freeBytes < 0 && growth > 0 && share > 0.5 && isGreedy) this.exceeded();
    else this.timer.start(Math.max(MIN_INTERVAL_MS, freeBytes / BYTES_PER_MS));
  }
}
