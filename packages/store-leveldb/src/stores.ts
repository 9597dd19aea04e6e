import {
  Logger,
  Storage,
  inject,
  type CurrentRecords,
  type DurableStore,
  type DurableStores,
  type NodeId,
} from '@coterie/sdk';
import { LevelStore } from './level-store.js';

/** The stores of one node. */
export class LevelStores implements DurableStores {
  /** By the name of the engine, what a backup gets. */
  readonly sources = new Map<string, CurrentRecords>();

  constructor(
    @inject(Storage) private readonly storage: Storage,
    @inject(Logger) private readonly log: Logger,
  ) {}

  open(name: string, node: NodeId, current: CurrentRecords): DurableStore | undefined {
    const { storage, log } = this;
    const { folder } = storage;
    this.sources.set(name, current);
    if (folder === undefined) return undefined;
    // With the node id, as the file with the ring id: several nodes may share a folder.
    const own = `${name.replace(/[^\w-]/g, '_')}_${node}`;
    return new LevelStore({ folder, name: own, restoredAs: name, storage, log });
  }
}
