import {
  CoterieError,
  DurableStores,
  definePlugin,
  type DurableStore,
  type Plugin,
  type StoreBatch,
  type StoreContents,
  type Timers,
} from '@coterie/sdk';
import type { Prng } from './prng.js';

/** Milliseconds that an fsync takes at least. */
const FSYNC = 0.5;

type Changes = Map<string, Uint8Array | undefined>;

/** What the stores need to know of their disk. */
interface Conditions {
  readonly full: boolean;
  readonly syncFails: boolean;
  readonly latency: number;
}

/** The files of one store. Each end of its process counts as a power loss: a commit that was not synced may be gone. */
export class SimulatedStore {
  private readonly records = new Map<string, Uint8Array>();
  private unsynced: Changes | undefined;
  private damaged = false;
  /** The number of commits that were synced. */
  commits = 0;

  constructor(
    private readonly disk: Conditions,
    private readonly random: Prng,
  ) {}

  /** Nothing can be read any more. The node notices it at its next start. */
  damage(): void {
    this.damaged = this.commits > 0;
  }

  /** The store as one life of a node uses it. @internal */
  open(timers: Timers): DurableStore {
    let replace = false;
    return {
      load: () => {
        if (this.unsynced !== undefined && this.random.chance(0.5)) this.apply(this.unsynced);
        this.unsynced = undefined;
        replace = this.damaged;
        return Promise.resolve(this.contents());
      },
      batch: () => {
        if (replace) this.records.clear();
        return this.batch(timers, () => {
          if (replace) this.damaged = replace = false;
        });
      },
      close: () => Promise.resolve(),
    };
  }

  private contents(): StoreContents {
    if (this.damaged) return { records: [], damage: 'its checksum is wrong' };
    return { records: [...this.records].sort(([a], [b]) => (a < b ? -1 : 1)) };
  }

  private batch(timers: Timers, synced: () => void): StoreBatch {
    const changes: Changes = new Map();
    return {
      put: (key, value) => void changes.set(key, new Uint8Array(value)),
      delete: (key) => void changes.set(key, undefined),
      commit: (done) => {
        const { full, syncFails, latency } = this.disk;
        this.unsynced = full ? undefined : changes;
        const finish = () => {
          // A later instance of the engine has loaded the store meanwhile.
          if (!full && this.unsynced !== changes) return;
          this.unsynced = undefined;
          if (!full && (!syncFails || this.random.chance(0.5))) this.apply(changes);
          if (full || syncFails)
            return done(new CoterieError('COTERIE_E_STATE_WRITE', full ? 'no space left' : 'fsync failed'));
          this.commits++;
          synced();
          done();
        };
        timers.timer(finish).start(FSYNC + latency);
      },
    };
  }

  private apply(changes: Changes): void {
    for (const [key, value] of changes) {
      if (value === undefined) this.records.delete(key);
      else this.records.set(key, value);
    }
  }
}

/** Provides the stores of a simulated disk, as `@coterie/store-leveldb` does those of a real one. */
export function storesPlugin(store: (name: string) => SimulatedStore, timers: Timers): Plugin {
  class SimulatedStores implements DurableStores {
    open(name: string): DurableStore {
      return store(name).open(timers);
    }
  }
  return definePlugin({ provides: [{ token: DurableStores, useClass: SimulatedStores, scope: 'daemon' }] });
}
