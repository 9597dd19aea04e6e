/** The minimum number of round trips in the window, and its minimum duration. */
const MIN_SAMPLES = 6;
const MIN_SPAN_MS = 8000;

/**
 * The shortest recent round trip of a path. Unlike libknet's mean, it follows a change within seconds, and neither a
 * pause nor a busy processor raises it while any answer is prompt.
 */
export class RecentLatency {
  private samples: { readonly at: number; readonly took: number }[] = [];

  add(at: number, took: number): void {
    const { samples } = this;
    samples.push({ at, took });
    while (samples.length > MIN_SAMPLES && at - samples[1]!.at >= MIN_SPAN_MS) samples.shift();
  }

  clear(): void {
    this.samples = [];
  }

  /** In milliseconds; undefined until the window is full. */
  get least(): number | undefined {
    const { samples } = this;
    if (samples.length < MIN_SAMPLES || samples.at(-1)!.at - samples[0]!.at < MIN_SPAN_MS) return undefined;
    return samples.reduce((least, { took }) => Math.min(least, took), Infinity);
  }
}
