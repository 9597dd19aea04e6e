import { CoterieError } from '../../coterie-error.js';
import type { MemoryUser, NodeMemory } from '../../ports/node-memory.js';
import { Page } from '../storage/page.js';
import type { PagedStore } from '../storage/paged-store.js';
import { canHold, inMib } from './memory-model.js';
import { usageOf } from './usage.js';

/** Accounts for one engine in its node's memory, and stops it before a state that is too large ends the process. */
export class MemoryShare implements MemoryUser {
  /** The pages of the state that a transfer replaces, by their least keys. The replication keeps them until it is complete. */
  private former: Map<string, string> | undefined;
  /** The bytes of those that the new state does not share, and of the pages that it has got in their place. */
  private formerBytes = 0;
  private receivedBytes = 0;
  private wholeFormerBytes = 0;
  private checkedBytes = 0;

  constructor(
    private readonly engine: string,
    readonly maxBytes: number,
    private readonly memory: NodeMemory | undefined,
    private readonly store: () => PagedStore,
  ) {
    memory?.users.set(engine, this);
  }

  get dataBytes(): number {
    return usageOf(this.store()).dataInMemory;
  }

  get keyBytes(): number {
    return this.store().tally.inMemory('keys');
  }

  get bookkeepingBytes(): number {
    return usageOf(this.store()).bookkeepingInMemory;
  }

  get heldBytes(): number {
    return this.store().pageBytes + this.formerBytes;
  }

  /** The present store is about to be replaced by that of another member. An interrupted transfer begins again. */
  beginTransfer(): void {
    if (this.memory === undefined) return;
    if (this.former === undefined) {
      this.former = this.store().pageTexts();
      this.wholeFormerBytes = this.store().pageBytes;
    }
    this.formerBytes = this.wholeFormerBytes;
    this.receivedBytes = this.checkedBytes = 0;
  }

  endTransfer(): void {
    this.former = undefined;
    this.formerBytes = this.receivedBytes = 0;
  }

  /** Adds an entry to the store with `load`. @throws as {@link check} */
  loading(entry: string, load: () => void): void {
    const before = this.store().pageBytes;
    load();
    const bytes = this.store().pageBytes - before;
    if (this.former?.get(Page.lowOf(entry)) === entry) this.formerBytes -= bytes;
    else if (this.former !== undefined) this.receivedBytes += bytes;
    this.check();
  }

  /** @throws CoterieError COTERIE_E_STATE_TOO_LARGE if the engine has grown beyond what this node can hold */
  check(): void {
    const { memory, checkedBytes } = this;
    this.checkedBytes = this.heldBytes;
    if (memory === undefined || this.checkedBytes <= checkedBytes) return;
    let total = 0;
    for (const user of memory.users.values()) total += user.heldBytes;
    if (canHold(memory, total, this.receivedBytes)) return;
    throw new CoterieError(
      'COTERIE_E_STATE_TOO_LARGE',
      `the data of ${this.engine} does not fit into this node, which has a heap of ${inMib(memory.heapBytes)} and ` +
        `${inMib(memory.processBytes)} of memory: its files stay as they are, so start it with more`,
    );
  }
}
