import type { PagedStore } from '../../storage/paged-store.js';
import type { Hold } from '../../storage/memory/versions.js';

/** Follows which version of the tables is the last one that cannot be lost. Queries read that, and wait for no later write. */
export class SafeVersion {
  /** Undefined: no step on this store is known to be safe, or the last one is known not to be. */
  hold: Hold | undefined;
  /** Hears of each change of {@link hold} or {@link store}. */
  changed: () => void = () => undefined;
  private steps = 0;
  private decided = 0;

  constructor(public store: PagedStore) {}

  /** A step was applied. Returns the function that has to hear once whether it is safe. */
  applied(): (safe: boolean) => void {
    const { store } = this;
    const hold = store.hold();
    const step = ++this.steps;
    return (safe) => {
      const isLatest = step > this.decided;
      if (!safe || !isLatest) store.versions.release(hold);
      if (!isLatest) return;
      this.decided = step;
      this.set(safe ? hold : undefined);
    };
  }

  /** The tables were replaced. */
  replace(store: PagedStore): void {
    const { hold, store: former } = this;
    this.decided = this.steps;
    this.store = store;
    this.hold = undefined;
    this.changed();
    if (hold !== undefined) former.versions.release(hold);
  }

  private set(hold: Hold | undefined): void {
    const before = this.hold;
    this.hold = hold;
    this.changed();
    if (before !== undefined) this.store.versions.release(before);
  }
}
