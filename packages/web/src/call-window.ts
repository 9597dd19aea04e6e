/** The calls in flight carry at most this many characters, apart from the last call that was admitted. */
const WINDOW_CHARS = 4 * 2 ** 20;
/** A small call counts as this many characters, which limits the number of calls in flight. */
const MIN_CALL_CHARS = 2048;

interface Waiter {
  start(): void;
  reject(error: unknown): void;
}

/**
 * Limits the calls that are in flight, so that no call of a large batch times out while it waits for the others. Calls
 * start in the order in which they were made.
 */
export class CallWindow {
  private chars = 0;
  private readonly waiting: Waiter[] = [];

  /** @param isOutage whether an error would also hit the waiting calls. They then fail without being made. */
  constructor(private readonly isOutage: (error: unknown) => boolean) {}

  run<Result>(call: () => Promise<Result>, chars = 0): Promise<Result> {
    const size = Math.max(MIN_CALL_CHARS, chars);
    if (this.waiting.length === 0 && this.chars < WINDOW_CHARS) return this.start(call, size);
    return new Promise((resolve, reject) => {
      this.waiting.push({ start: () => resolve(this.start(call, size)), reject });
    });
  }

  private async start<Result>(call: () => Promise<Result>, size: number): Promise<Result> {
    this.chars += size;
    try {
      return await call();
    } catch (error) {
      if (this.isOutage(error)) for (const { reject } of this.waiting.splice(0)) reject(error);
      throw error;
    } finally {
      this.chars -= size;
      let started = 0;
      // Refilling half of the window at once lets the client send these calls together.
      if (this.chars <= WINDOW_CHARS / 2)
        while (started < this.waiting.length && this.chars < WINDOW_CHARS) this.waiting[started++]!.start();
      this.waiting.splice(0, started);
    }
  }
}
