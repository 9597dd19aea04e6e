import { CoterieError } from '@coterie/contract';
import type { MemoryUser, NodeMemory } from '@coterie/contract/host';
import type { PagedStore } from '../../storage/paged-store.js';
import { canHold, heldBytesOf, inMib } from '../../storage/memory-model.js';
import { usageOf } from '../../storage/usage.js';

/** Accounts for one engine in its node's memory, and stops it before a state that is too large ends the process. */
export class MemoryShare implements MemoryUser {
  /** Whether a state transfer is running, during which the replication keeps the pages of the old state. */
  private isReceiving = false;
  /** The pages that have come from another member, and have yet to be stored. */
  private receivedBytes = 0;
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
    return usageOf(this.store()).data;
  }

  get keyBytes(): number {
    return this.store().tally.bytes.keys;
  }

  get bookkeepingBytes(): number {
    return usageOf(this.store()).bookkeeping;
  }

  get heldBytes(): number {
    const { pageBytes, inheritance } = this.store();
    return pageBytes + (this.isReceiving ? inheritance.pageBytes : 0);
  }

  /** Called before the store is replaced by that of another member, and again when an interrupted transfer restarts. */
  beginTransfer(): void {
    this.isReceiving = true;
    this.receivedBytes = this.checkedBytes = 0;
  }

  endTransfer(): void {
    this.isReceiving = false;
    this.receivedBytes = 0;
  }

  /** Adds an entry to the store with `load`. @throws as {@link check} */
  loading(load: () => void): void {
    const before = this.heldBytes;
    load();
    if (this.isReceiving) this.receivedBytes += this.heldBytes - before;
    this.check();
  }

  /** @throws CoterieError COTERIE_E_STATE_TOO_LARGE if the engine has grown beyond what this node can hold */
  check(): void {
    const { memory, checkedBytes } = this;
    this.checkedBytes = this.heldBytes;
    if (memory === undefined || this.checkedBytes <= checkedBytes) return;
    if (canHold(memory, heldBytesOf(memory), this.receivedBytes)) return;
    throw new CoterieError(
      'COTERIE_E_STATE_TOO_LARGE',
      `the data of ${this.engine} does not fit into this node, which has a heap of ${inMib(memory.heapBytes)} and ` +
        `${inMib(memory.processBytes)} of memory: its files stay as they are, so start it with more`,
    );
  }
}
