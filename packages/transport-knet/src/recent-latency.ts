/** The window has at least so many round trips, and covers at least so many milliseconds. */
const LEAST_SAMPLES = 6;
const SPAN = 8000;

/**
 * The shortest recent round trip of a path. Unlike libknet's mean, it follows a change within seconds, and neither a pause nor a
 * busy processor raises it while any answer is prompt.
 */
export class RecentLatency {
  private samples: { readonly at: number; readonly took: number }[] = [];

  add(at: number, took: number): void {
    const { samples } = this;
    samples.push({ at, took });
    while (samples.length > LEAST_SAMPLES && at - samples[1]!.at >= SPAN) samples.shift();
  }

  clear(): void {
    this.samples = [];
  }

  /** In milliseconds; undefined until the window is full. */
  get least(): number | undefined {
    const { samples } = this;
    if (samples.length < LEAST_SAMPLES || samples.at(-1)!.at - samples[0]!.at < SPAN) return undefined;
    return samples.reduce((least, { took }) => Math.min(least, took), Infinity);
  }
}
