import { CoterieError, type NodeId, type Storage } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import { copyFolder, emptyFolder, type SimulatedBackup, type SimulatedFolder } from './folder.js';
import type { Prng } from './prng.js';
import { SimulatedStore } from './stores.js';

/** The ways in which the file that stores a node's ring sequence number can be damaged while the node is down. */
export type RingIdDamage = 'missing' | 'short' | 'older';

/** This many lines of a history are kept at least. */
const NOTED = 10_000;

/** The simulated state folder of a node. Its contents survive restarts of the node. */
export class SimulatedDisk implements Storage {
  /** If true, every write fails, as on a read-only disk, and no store can be opened. */
  full = false;
  /**
   * Like {@link full}, except that existing small files can still be replaced, because a daemon reserves space for
   * them.
   */
  noSpace = false;
  /** The number of files and commits that have reached the disk. */
  writes = 0;
  /** If true, every fsync fails. The bytes may or may not have been written. */
  syncFails = false;
  /** The additional time, in milliseconds, that it takes to save a new ring id or to commit durable state. */
  latency = 0;
  /**
   * Whether a commit survives a power loss that occurs before its fsync. If this is undefined, the outcome is random.
   */
  keepsUnsynced: boolean | undefined;
  /** The lines of the node's history, oldest first. */
  readonly history: string[] = [];
  /** Whether the file that stores the ring sequence number has been damaged, in which case ring ids may repeat. */
  damaged = false;
  /** The folder's current contents. A test may change them, even while the node is running. */
  contents: SimulatedFolder = emptyFolder();
  private readonly stores = new Map<string, SimulatedStore>();
  /** The operations that wait for a hung disk. Undefined while the disk works. */
  private stalled: (() => void)[] | undefined;
  private readonly earlier = new Map<string, Uint8Array>();

  constructor(
    private readonly node: NodeId,
    private readonly random: Prng,
  ) {}

  /** Why no store can be opened or written now. @internal */
  get refusal(): string | undefined {
    return this.full || this.noSpace ? 'no space left' : undefined;
  }

  private get files(): Map<string, Uint8Array> {
    return this.contents.files;
  }

  list(): readonly string[] {
    const { files, stores, backups } = this.contents;
    return [...files.keys(), ...stores.keys(), ...backups.keys()].sort();
  }

  read(name: string): Uint8Array | undefined {
    return this.files.get(name);
  }

  write(name: string, bytes: Uint8Array): void {
    if (this.full || (this.noSpace && !this.files.has(name)))
      throw new CoterieError('COTERIE_E_STATE_WRITE', `no space left for ${name}`);
    const lost = this.syncFails && this.random.chance(0.5);
    const before = this.files.get(name);
    if (!lost) {
      if (before !== undefined) this.earlier.set(name, before);
      this.files.set(name, bytes.slice());
      this.writes++;
    }
    if (this.syncFails) throw new CoterieError('COTERIE_E_STATE_WRITE', `fsync of ${name} failed`);
  }

  async save(name: string, bytes: Uint8Array): Promise<void> {
    if (this.isHung) await new Promise<void>((resolve) => this.whenResponsive(resolve));
    this.write(name, bytes);
  }

  get isHung(): boolean {
    return this.stalled !== undefined;
  }

  /** Makes every {@link save} and every commit to a store hang until {@link resume} is called. */
  hang(): void {
    this.stalled ??= [];
  }

  resume(): void {
    const { stalled = [] } = this;
    this.stalled = undefined;
    for (const proceed of stalled) proceed();
  }

  /** The end of the node cancels `proceed`. @internal */
  whenResponsive(proceed: () => void): void {
    if (this.stalled === undefined) proceed();
    else this.stalled.push(proceed);
  }

  /** Returns the store that holds the durable state of the named engine. */
  store(name: string): SimulatedStore {
    return getOrCreate(
      this.stores,
      name,
      () => new SimulatedStore(this, this.random, name, `${name}_${this.node}.store`),
    );
  }

  /** Returns a copy of the folder's contents, which you can pass to {@link replace} on any disk. */
  copy(): SimulatedFolder {
    return copyFolder(this.contents);
  }

  /** Replaces all files with a copy of `folder`. If the node is running, it loses its stores. */
  replace(folder: SimulatedFolder): void {
    this.contents = copyFolder(folder);
    this.earlier.clear();
    this.damaged = true;
  }

  /** Deletes all files. */
  wipe(): void {
    this.replace(emptyFolder());
  }

  /** Empties the folder, and then restores a backup into it as `coterie restore` does. */
  restore(backup: SimulatedBackup): void {
    this.wipe();
    for (const [engine, records] of backup)
      this.contents.stores.set(`${engine}.store`, { records: new Map(records), damaged: false });
  }

  /** The node has ended. @internal */
  losePower(): void {
    this.stalled?.splice(0);
    for (const store of this.stores.values()) store.losePower();
  }

  /** Adds a line to {@link history}, as a daemon does. @internal */
  note(line: string): void {
    if (this.refusal !== undefined) return;
    this.history.push(line);
    if (this.history.length > 2 * NOTED) this.history.splice(0, NOTED);
  }

  damageRingId(how: RingIdDamage): void {
    const name = `ringid_${this.node}`;
    const bytes = this.files.get(name);
    if (bytes === undefined) return;
    this.damaged = true;
    if (how === 'missing') this.files.delete(name);
    else if (how === 'short') this.files.set(name, bytes.slice(0, this.random.below(8)));
    else this.files.set(name, this.earlier.get(name) ?? bytes);
  }
}
