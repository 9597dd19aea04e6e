/** kBatchLines of the keeper. A batch of another size is the end of its buffer, or has few long lines. */
const FULL_BATCH = 20;
const SAMPLE_INTERVAL_MS = 1000;

export function bytesOf(lines: readonly string[]): number {
  return lines.reduce((sum, line) => sum + Buffer.byteLength(line) + 1, 0);
}

/** Skips to the latest output after a keeper's buffer has overflowed, because its backlog would take minutes to log. */
export class OutputBacklog {
  skipping = false;
  private held: readonly string[] = [];
  private dropped = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly output: (lines: readonly string[], dropped: number) => void) {}

  add(lines: readonly string[], dropped: number): void {
    this.skipping = lines.length === FULL_BATCH && (this.skipping || dropped > 0);
    if (!this.skipping) {
      this.flush();
      return this.output(lines, dropped);
    }
    this.dropped += dropped + bytesOf(this.held);
    this.held = lines;
    this.timer ??= setTimeout(() => this.flush(), SAMPLE_INTERVAL_MS).unref();
  }

  /** Passes on the latest batch, if it was held back. */
  flush(): void {
    const { held, dropped } = this;
    clearTimeout(this.timer);
    this.timer = undefined;
    this.held = [];
    this.dropped = 0;
    if (held.length > 0) this.output(held, dropped);
  }
}
