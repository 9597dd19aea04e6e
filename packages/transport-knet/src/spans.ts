/** Statistics of durations in milliseconds: minimum, maximum and mean. */
export class Spans {
  count = 0;
  least = Infinity;
  largest = 0;
  private sum = 0;

  /** Adds `count` operations that took `milliseconds` together. */
  add(milliseconds: number, count: number): void {
    const each = milliseconds / count;
    this.count += count;
    this.sum += milliseconds;
    if (each < this.least) this.least = each;
    if (each > this.largest) this.largest = each;
  }

  get mean(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }
}
