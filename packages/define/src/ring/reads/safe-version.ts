import { ALL_KEYS, MAX_UNSAFE_CHARS, readableKeys } from '../../handlers/unsafe-keys.js';
import { detached } from '../../storage/page.js';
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
 * A step that has failed to become safe stays applied, and a later step may still make it safe. Until then its keys
 * remain unsafe.
 */
export class SafeVersion {
  /** Undefined if no step on this store is known to be safe, or if failed steps have made all keys unsafe. */
  hold: Hold | undefined;
  /** Called for each change of {@link hold}, {@link store} or {@link unsafeKeys}. */
  changed: () => void = () => undefined;
  private steps = 0;
  /** The steps up to this one can no longer change {@link hold}. */
  private decided = 0;
  /** The latest step that has failed, or 0 if a later one has become safe. */
  private failed = 0;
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

  /**
   * Called when a step was applied. Returns a callback that must be called once, with whether the step is safe. The
   * callback returns true if the writes of failed steps may have become visible too.
   */
  applied(writes: readonly string[]): (safe: boolean) => boolean {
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
      if (!isLatest) return false;
      if (!safe) return (this.fail(step), false);
      const followsFailure = this.failed > 0;
      if (step > this.failed) this.failed = 0;
      this.decide(step, hold);
      return followsFailure;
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

  /** An outage may last for hours, so this keeps only the keys of the step, and only while they leave something to read. */
  private fail(step: number): void {
    this.failed = Math.max(this.failed, step);
    if (this.hold === undefined || this.unsafeKeys === ALL_KEYS) return this.decide(step, undefined);
    const at = this.unsafe.findIndex((each) => each.step === step);
    if (at < 0) return;
    const keys = detached(this.unsafe[at]!.keys!);
    if (keys === '') this.unsafe.splice(at, 1);
    else this.unsafe[at] = { step, writes: [], keys };
  }

  private decide(step: number, hold: Hold | undefined): void {
    this.decided = step;
    while (this.unsafe[0] !== undefined && this.unsafe[0].step <= step) this.unsafe.shift();
    this.set(hold);
  }

  /** @param owner the store of the previous hold */
  private set(hold: Hold | undefined, owner = this.store): void {
    const before = this.hold;
    this.hold = hold;
    this.changed();
    if (before !== undefined) owner.versions.release(before);
  }
}
