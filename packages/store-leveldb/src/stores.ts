import {
  Logger,
  Storage,
  inject,
  type CurrentRecords,
  type DurableStore,
  type DurableStores,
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

  open(name: string, current: CurrentRecords): DurableStore | undefined {
    const { storage, log } = this;
    const { folder } = storage;
    this.sources.set(name, current);
    return folder === undefined ? undefined : new LevelStore({ folder, name, storage, log });
  }
}
