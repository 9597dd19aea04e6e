/* The shared words through which a program in the node's process finds the last safe version, without a message. */

/**
 * Increment this when the layout of a store or of these words changes: a program and an engine may have
 * different copies of the SDK.
 */
export const LAYOUT = 1;
/** Stands in place of a root when there is no version to read. */
export const NO_ROOT = -1;

/** The program reads in its own thread, and in one each for short and long queries. */
export const Reader = { inline: 1, short: 2, long: 3 } as const;
export type Reader = (typeof Reader)[keyof typeof Reader];

const ROOT = 0;
const WORDS = 4;
const EXPIRES = 0;
const TIME_BASE = 1;
/** The engine's clock may slew by 1%, and a query must not be ahead of it. */
const SLOWEST_RATE = 0.99;

/** Milliseconds by a monotonic clock that all threads share. */
function uptimeMs(): number {
  return 1000 * process.uptime();
}

/** Each reader announces the root that it reads (a hazard pointer), and the node frees no version that is announced. */
export class Control {
  private readonly words: Int32Array;
  private readonly times: Float64Array;

  constructor(readonly memory = new SharedArrayBuffer(4 * WORDS + 16)) {
    this.words = new Int32Array(memory, 0, WORDS);
    this.times = new Float64Array(memory, 4 * WORDS);
  }

  /**
   * The node publishes a root.
   * @param leaseMs after this time, the program assumes that the node has hung, and sends its queries there
   */
  publish(root: number, now: number, leaseMs: number): void {
    const uptime = uptimeMs();
    this.times[TIME_BASE] = now - SLOWEST_RATE * uptime;
    this.times[EXPIRES] = uptime + leaseMs;
    Atomics.store(this.words, ROOT, root);
  }

  /** Whether a reader has pinned this root. The node calls this after it has published another root. */
  isRead(root: number): boolean {
    for (let reader = Reader.inline; reader < WORDS; reader++)
      if (Atomics.load(this.words, reader) === root) return true;
    return false;
  }

  /**
   * Pins the current root for a reader of the program. Returns that root, which stays valid until
   * {@link unpin}, or NO_ROOT.
   */
  pin(reader: Reader): number {
    const { words } = this;
    for (;;) {
      const root = Atomics.load(words, ROOT);
      Atomics.store(words, reader, root);
      if (Atomics.load(words, ROOT) === root) return root;
    }
  }

  unpin(reader: Reader): void {
    Atomics.store(this.words, reader, NO_ROOT);
  }

  /** The engine's time, or undefined if the lease has expired. */
  now(): number | undefined {
    const uptime = uptimeMs();
    return uptime < this.times[EXPIRES]!
      ? Math.floor(this.times[TIME_BASE]! + SLOWEST_RATE * uptime)
      : undefined;
  }
}
