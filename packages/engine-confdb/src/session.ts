import type { KeyMap } from './key-map.js';

/** The maximum number of iterators, and of trackers, that one connection may have open. */
const MAX_ITERATORS = 64;
const MAX_TRACKERS = 1024;

interface Tracking {
  readonly clientHandle: bigint;
  readonly stop: () => void;
}

/** The state of one connection: the map that it has selected, and its open iterators and trackers. */
export class Session {
  private readonly iterations = new Map<number, Iterator<string, undefined>>();
  private readonly trackings = new Map<number, Tracking>();
  private handles = 0;

  constructor(public map: KeyMap) {}

  get idle(): boolean {
    return this.iterations.size === 0 && this.trackings.size === 0;
  }

  /** Begins to iterate over the current keys. Returns a handle, or undefined if too many iterators are open. */
  iterate(prefix: string): number | undefined {
    if (this.iterations.size >= MAX_ITERATORS) return undefined;
    this.iterations.set(++this.handles, this.existing(this.map.keys(prefix)));
    return this.handles;
  }

  /**
   * Returns the next key that still exists. Returns null after the last key, and undefined if the handle is unknown.
   */
  next(handle: number): string | null | undefined {
    const iteration = this.iterations.get(handle);
    return iteration && (iteration.next().value ?? null);
  }

  private *existing(keys: readonly string[]): Generator<string, undefined> {
    for (const key of keys) if (this.map.get(key)) yield key;
  }

  endIteration(handle: number): boolean {
    return this.iterations.delete(handle);
  }

  /** Starts a tracker. Returns its handle, or undefined if too many trackers are open. */
  track(clientHandle: bigint, start: () => () => void): number | undefined {
    if (this.trackings.size >= MAX_TRACKERS) return undefined;
    this.trackings.set(++this.handles, { clientHandle, stop: start() });
    return this.handles;
  }

  /** Ends a tracker. Returns the handle that the client chose for it, or undefined if `handle` is unknown. */
  endTracking(handle: number): bigint | undefined {
    const tracking = this.trackings.get(handle);
    tracking?.stop();
    this.trackings.delete(handle);
    return tracking?.clientHandle;
  }

  close(): void {
    this.iterations.clear();
    for (const { stop } of this.trackings.values()) stop();
    this.trackings.clear();
  }
}
