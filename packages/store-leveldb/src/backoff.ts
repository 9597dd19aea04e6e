/** How many times its own duration a failed attempt stands for the next ones. */
const FACTOR = 10;
const MAX_DELAY_MS = 30_000;

/** Limits the share of time that goes into an expensive attempt which keeps failing. */
export class Backoff {
  private failure: { readonly error: unknown; readonly until: number } | undefined;

  async attempt<T>(work: () => Promise<T>): Promise<T> {
    const began = performance.now();
    if (this.failure !== undefined && began < this.failure.until) throw this.failure.error;
    try {
      return await work();
    } catch (error) {
      const now = performance.now();
      this.failure = { error, until: now + Math.min(FACTOR * (now - began), MAX_DELAY_MS) };
      throw error;
    }
  }
}
