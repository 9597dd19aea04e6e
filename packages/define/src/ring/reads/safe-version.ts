import type { PagedStore } from '../../storage/paged-store.js';
import type { Hold } from '../../storage/memory/versions.js';

/**
 * Tracks the last version of the tables that cannot be lost. Queries read that version, and wait for no later
 * write.
 */
export class SafeVersion {
  /** Undefined if no step on this store is known to be safe, or the last one is known not to be. */
  hold: Hold | undefined;
  /** Called for each change of {@link hold} or {@link store}. */
  changed: () => void = () => undefined;
  private steps = 0;
  private decided = 0;

  constructor(public store: PagedStore) {}

  /** Called when a step was applied. Returns a callback that must be called once, with whether the step is safe. */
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

  /** Called when the tables were replaced. */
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
