// The budget for query threads is the node's memory minus two amounts: a base of 128 MiB, and the most memory that the
// current data could need, as it would during a join. Each thread is counted as 24 MiB. That allows five threads on a
// node with 256 MiB, and 16 threads on a node with 512 MiB.

/** The words in shared memory: the threads that the node's memory allows, and those that run. */
const ALLOWED = 0;
const USED = 1;
/** One engine can stall a thread, so the others need a second one. */
const MIN_POOL_THREADS = 2;

/** The query threads of a process. The pools of the node and of its program all draw from it. */
export class ThreadBudget {
  constructor(
    readonly words: Int32Array = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT)),
  ) {}

  allow(threads: number): void {
    Atomics.store(this.words, ALLOWED, Math.min(threads, 2 ** 31 - 1));
  }

  /** @param change 1 for a thread that has started, and -1 for one that has ended */
  count(change: number): void {
    Atomics.add(this.words, USED, change);
  }

  /** How many threads a pool may have, which has `own` at present. */
  limitFor(own: number): number {
    return Math.max(
      MIN_POOL_THREADS,
      own + Atomics.load(this.words, ALLOWED) - Atomics.load(this.words, USED),
    );
  }
}
