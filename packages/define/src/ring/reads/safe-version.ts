import { ALL_KEYS, MAX_UNSAFE_CHARS, readableKeys } from '../../handlers/unsafe-keys.js';
import type { PagedStore } from '../../storage/paged-store.js';
import type { Hold } from '../../storage/memory/versions.js';

interface UnsafeStep {
  readonly step: number;
  readonly writes: readonly string[];
  /** Undefined until a query needs them. */
  keys?: string;
}

/**
 * Tracks the last version of the tables that cannot be lost, which queries read, and the writes that have followed it.
 */
export class SafeVersion {
  /** Undefined if no step on this store is known to be safe, or the last one is known not to be. */
  hold: Hold | undefined;
  /** Called for each change of {@link hold}, {@link store} or {@link unsafeKeys}. */
  changed: () => void = () => undefined;
  private steps = 0;
  private decided = 0;
  private unsafe: UnsafeStep[] = [];

  constructor(public store: PagedStore) {}

  /** The keys of the writes that this node has, and does not know to be safe. Another node may have answered them. */
  get unsafeKeys(): string {
    let all = '';
    for (const step of this.unsafe) {
      step.keys ??= readableKeys(step.writes);
      all += step.keys;
      if (step.keys === ALL_KEYS || all.length > MAX_UNSAFE_CHARS) return ALL_KEYS;
    }
    return all;
  }

  /** Called when a step was applied. Returns a callback that must be called once, with whether the step is safe. */
  applied(writes: readonly string[]): (safe: boolean) => void {
    const { store } = this;
    const hold = store.hold();
    const step = ++this.steps;
    if (writes.length > 0) {
      this.unsafe.push({ step, writes });
      this.changed();
    }
    return (safe) => {
      const isLatest = step > this.decided;
      if (!safe || !isLatest) store.versions.release(hold);
      if (!isLatest) return;
      this.decided = step;
      while (this.unsafe[0] !== undefined && this.unsafe[0].step <= step) this.unsafe.shift();
      this.set(safe ? hold : undefined);
    };
  }

  /** Called when the tables were replaced. */
  replace(store: PagedStore): void {
    const former = this.store;
    this.decided = this.steps;
    this.unsafe = [];
    this.store = store;
    this.set(undefined, former);
  }

  /** @param owner the store of the previous hold */
  private set(hold: Hold | undefined, owner = this.store): void {
    const before = this.hold;
    this.hold = hold;
    this.changed();
    if (before !== undefined) owner.versions.release(before);
  }
}
