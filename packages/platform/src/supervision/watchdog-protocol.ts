/** What the thread of the watchdog is started with. */
export interface WatchdogData {
  /** Indexed by {@link BEAT} and {@link LIMIT}. */
  readonly shared: Int32Array;
  /** Node's id of the thread to watch: 0 is the main thread. */
  readonly threadId: number;
  /** The file in /proc with the CPU time of that thread. Undefined if the system has none. */
  readonly stat: string | undefined;
}

/** Changes whenever the watched thread makes progress. */
export const BEAT = 0;
/** Milliseconds of CPU time without progress after which the watchdog interrupts the thread. */
export const LIMIT = 1;

/** The function through which all calls of engines pass: a call is unwound up to its frame. */
export const ENTRY = 'enterEngine';
/** The name of the symbol under which the watched thread's `process` has its {@link Interrupted}. */
export const HOOK = '@coterie/core/watchdog';

/** What the watchdog calls in the watched thread, on top of the stack that it has paused. */
export interface Interrupted {
  /** Returns whether these milliseconds exceed an engine's timeout. */
  isOverdue(milliseconds: number): boolean;
  /**
   * Returns whether nothing but the engine's code is running above {@link ENTRY}, which will throw when it is
   * restarted.
   */
  prepareUnwinding(): boolean;
  /** The whole stack is about to be terminated. */
  prepareTermination(): boolean;
}
