/**
 * The reordering window: a frame this far behind its sender's newest is still accepted (libknet: KNET_CBUFFER_SIZE).
 */
const REORDER_WINDOW = 4096;
/** The number of frames that are remembered. It has to exceed the reordering window. */
const SLOTS = 2 * REORDER_WINDOW;

/** How many frames `a` is ahead of `b`. Frame numbers have 16 bits and wrap around. */
export function ahead(a: number, b: number): number {
  return ((a - b) << 16) >> 16;
}

/** Remembers which frames of a sender have arrived. Gaps are normal, because some frames are for other nodes. */
export class FrameWindow {
  /** The number of the newest frame, which keeps growing when the numbers wrap around. Undefined before the first one. */
  private newest: number | undefined;
  private readonly seen = new Uint8Array(SLOTS);

  forget(): void {
    this.newest = undefined;
    this.seen.fill(0);
  }

  /**
   * Returns whether a frame is new. `far` means that it is new and far from all known frames, as when the sender has
   * been silent for long or has restarted. The window then forgets all other frames.
   */
  admit(number: number): 'new' | 'double' | 'far' {
    const newest = this.newest ?? number;
    const distance = ahead(number, newest);
    if (distance > REORDER_WINDOW || distance < -REORDER_WINDOW) {
      this.forget();
      this.newest = number;
      return 'far';
    }
    this.newest = newest + Math.max(0, distance);
    if (distance <= 0) return this.seen[number % SLOTS] === 0 ? 'new' : 'double';
    for (let i = 1; i <= distance; i++) this.seen[(newest + i) % SLOTS] = 0;
    return 'new';
  }

  /** How many frames the newest one is ahead of this one. */
  age(number: number): number {
    return ahead(this.newest ?? number, number);
  }

  /** Returns the number that an admitted frame would have if the numbers did not wrap around. It may be negative. */
  unwrapped(number: number): number {
    return this.newest! - this.age(number);
  }

  /** Remembers that the whole frame has arrived. */
  mark(number: number): void {
    this.seen[number % SLOTS] = 1;
  }
}
