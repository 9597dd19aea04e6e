import {
  CoterieError,
  DurableStores,
  definePlugin,
  type CurrentRecords,
  type DurableStore,
  type Plugin,
  type StoreBatch,
  type StoreContents,
  type StoreRecord,
  type Timers,
} from '@coterie/sdk';
import type { SimulatedDisk } from './disk.js';
import type { StoreFiles } from './folder.js';
import type { Prng } from './prng.js';

/** The least time that an fsync takes. */
const FSYNC_MS = 0.5;

type Done = (error?: Error) => void;

interface Commit {
  readonly whole: boolean;
  readonly changes: Map<string, Uint8Array | undefined>;
}

/**
 * The simulated store of one engine on one node. Whenever the node's process ends, the store behaves as if the power
 * had failed, so a commit that has not been synced may be lost.
 */
export class SimulatedStore {
  private unsynced: Commit | undefined;
  /** The files that the node has open. */
  private opened: StoreFiles | undefined;
  /** They were found damaged, so the next commit replaces them. */
  private replace = false;
  /** The number of commits that were synced. */
  commits = 0;

  /** @internal */
  constructor(
    private readonly disk: SimulatedDisk,
    private readonly random: Prng,
    private readonly engine: string,
    private readonly name: string,
  ) {}

  /** Makes the store unreadable. The node notices at its next start. */
  damage(): void {
    if (this.files !== undefined) this.files.damaged = true;
  }

  /** Opens the store for one incarnation of a node. @internal */
  open(timers: Timers): DurableStore {
    return {
      load: async () => this.load(),
      batch: (whole = false) => this.batch(timers, whole),
      lost: () => this.lost,
      setAside: (file, records, done) => this.setAside(timers, file, records, done),
      close: () => Promise.resolve(),
    };
  }

  /** Decides whether the commit that was underway has reached the disk. @internal */
  losePower(): void {
    const { unsynced, disk, random } = this;
    if (unsynced !== undefined && (disk.keepsUnsynced ?? random.chance(0.5)) && !this.lost)
      this.apply(unsynced);
    this.unsynced = undefined;
  }

  private get files(): StoreFiles | undefined {
    return this.disk.contents.stores.get(this.name);
  }

  private get lost(): boolean {
    return this.opened !== this.files;
  }

  private load(): StoreContents {
    this.losePower();
    const { stores } = this.disk.contents;
    const restored = `${this.engine}.store`;
    const files = this.files ?? stores.get(restored);
    const { refusal } = this.disk;
    if (files !== undefined && refusal !== undefined)
      throw new CoterieError('COTERIE_E_STATE_IO', `cannot open ${this.name}: ${refusal}`);
    this.opened = files;
    if (files === undefined) return { records: [] };
    if (this.files === undefined) stores.set(this.name, files).delete(restored);
    this.replace = files.damaged;
    if (files.damaged) return { records: [], damage: 'its checksum is wrong' };
    return { records: [...files.records].sort(([a], [b]) => (a < b ? -1 : 1)) };
  }

  private batch(timers: Timers, whole: boolean): StoreBatch {
    const commit: Commit = { whole, changes: new Map() };
    return {
      put: (key, value) => void commit.changes.set(key, new Uint8Array(value)),
      delete: (key) => void commit.changes.set(key, undefined),
      commit: (done) => this.commit(timers, commit, done),
    };
  }

  private commit(timers: Timers, commit: Commit, done: Done): void {
    const { refusal, syncFails } = this.disk;
    this.unsynced = refusal === undefined ? commit : undefined;
    this.afterSync(timers, () => {
      if (refusal !== undefined) return done(writeError(refusal));
      // A later instance of the engine has loaded the store meanwhile.
      if (this.unsynced !== commit) return;
      this.unsynced = undefined;
      if (this.lost && !commit.whole) return done(writeError(`${this.name} was deleted or replaced`));
      if (!syncFails || this.random.chance(0.5)) this.apply(commit);
      if (syncFails) return done(writeError('fsync failed'));
      this.commits++;
      done();
    });
  }

  private setAside(timers: Timers, file: string, records: Iterable<StoreRecord>, done: Done): void {
    const copy = copyRecords(records);
    this.afterSync(timers, () => {
      const { refusal, syncFails, contents } = this.disk;
      if (refusal !== undefined || syncFails) return done(writeError(refusal ?? 'fsync failed'));
      contents.backups.set(file, new Map([[this.engine, copy]]));
      this.disk.writes++;
      done();
    });
  }

  private afterSync(timers: Timers, run: () => void): void {
    const { disk } = this;
    const timer = timers.timer(() => (disk.isHung ? disk.whenResponsive(() => timer.start(0)) : run()));
    timer.start(FSYNC_MS + disk.latency);
  }

  private apply({ whole, changes }: Commit): void {
    if (whole || this.replace || this.opened === undefined) {
      this.opened = { records: new Map(), damaged: false };
      this.disk.contents.stores.set(this.name, this.opened);
      this.replace = false;
    }
    for (const [key, value] of changes) {
      if (value === undefined) this.opened.records.delete(key);
      else this.opened.records.set(key, value);
    }
    this.disk.writes++;
  }
}

function writeError(why: string): CoterieError {
  return new CoterieError('COTERIE_E_STATE_WRITE', why);
}

export function copyRecords(records: Iterable<StoreRecord>): StoreRecord[] {
  return Array.from(records, ([key, value]) => [key, new Uint8Array(value)]);
}

/** Provides the stores of a simulated disk, as `@coterie/store-leveldb` does those of a real one. */
export function storesPlugin(
  disk: SimulatedDisk,
  timers: Timers,
  sources: Map<string, CurrentRecords>,
): Plugin {
  class SimulatedStores implements DurableStores {
    open(name: string, _node: number, current: CurrentRecords): DurableStore {
      sources.set(name, current);
      return disk.store(name).open(timers);
    }
  }
  return definePlugin({ provides: [{ token: DurableStores, useClass: SimulatedStores, scope: 'daemon' }] });
}
