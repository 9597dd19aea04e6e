import { statSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CoterieError,
  type DurableStore,
  type Logger,
  type Storage,
  type StoreBatch,
  type StoreContents,
  type StoreRecord,
} from '@coterie/sdk';
import { systemMemory } from '@coterie/sdk/host';
import { Backoff } from './backoff.js';
import { pagesOf, writeBackup } from './backup-file.js';
import { backupParts } from './backup-format.js';
import { Changes } from './changes.js';
import { CommitMark } from './commit-mark.js';
import { Database, LOST } from './database.js';
import { STAGING, makeFolders, namesIn, syncFolder } from './folders.js';
import { FORMAT, type Seal } from './format.js';
import { commitInWorker } from './large-commit.js';
import { Corruption, isCorruption, isLocked, reason } from './level-errors.js';
import { DATA, checkReadable, checkUsable, freeBytes } from './level-files.js';
import type { Memtables } from './memtables.js';
import { runProbe } from './run-probe.js';
import { createWith, discardLeftovers, replaceWith, undoInterruptedReplacement } from './staged-commit.js';
import { Tally } from './tally.js';

/** How long to wait for a process that still has the store, such as the one that this one replaces. */
const LOCK_WAIT_MS = 30_000;
const REOPEN_BYTES = 32 * 1024 * 1024;
/**
 * A commit above this size, and above this share of the store, is worth copying the rest of the store. As one batch it
 * would be in memory three times, for which a small node has no room.
 */
const STAGED_BYTES = Math.min(24 * 1024 * 1024, systemMemory().processBytes / 48);
const STAGED_SHARE = 1 / 4;

export interface LevelStoreOptions {
  readonly folder: string;
  readonly name: string;
  /** Its name in backups, and after a restore, which does not know the node. Default: `name`. */
  readonly engine?: string;
  readonly storage: Pick<Storage, 'read' | 'save'>;
  readonly log: Pick<Logger, 'warn'>;
  readonly lockWait?: number;
  /** A larger store is not loaded. Default: by the memory of the container. */
  readonly maxBytes?: number;
  /** Shared by the attempts to load one store. */
  readonly backoff?: Backoff;
  /** Shared by the stores of a node. Without it, the memtable is small. */
  readonly memtables?: Memtables;
}

/**
 * `absent`: it has no folder yet. `created`: it has one, without a commit. `damaged` and `lost`: a commit begins a new
 * folder.
 */
type State = 'unloaded' | 'absent' | 'created' | 'committed' | 'damaged' | 'lost';

/** A LevelDB database in the state folder. It is created by the first commit, and LevelDB is not loaded before. */
export class LevelStore implements DurableStore {
  private readonly path: string;
  private readonly engine: string;
  private readonly mark: CommitMark;
  private state: State = 'unloaded';
  private database: Database | undefined;
  private tally = new Tally();
  /** The number of the last commit that was begun, and of the last that has succeeded. */
  private attempted = 0;
  private committed = 0;
  private needsWhole = false;
  private underway: Promise<unknown> = Promise.resolve();
  private settingAside = Promise.resolve();
  private closed = false;

  constructor(private readonly options: LevelStoreOptions) {
    this.path = join(options.folder, `${options.name}.store`);
    this.engine = options.engine ?? options.name;
    this.mark = new CommitMark(options.storage, `${options.name}.commit`);
  }

  load(): Promise<StoreContents> {
    const loading = this.findAndRead().catch((cause: unknown) => {
      if (cause instanceof CoterieError) throw cause;
      throw new CoterieError('COTERIE_E_STATE_IO', `cannot open ${this.path}: ${reason(cause)}`, { cause });
    });
    // This promise must not keep the records.
    this.underway = Promise.allSettled([loading]).then(() => undefined);
    return loading;
  }

  batch(whole = false): StoreBatch {
    if (whole) {
      this.tally = new Tally();
      this.needsWhole = true;
    }
    const changes = new Changes(this.tally);
    return {
      put: (key, value) => changes.add(key, value, value.length),
      defer: (key, bytes, encode) => changes.add(key, encode, bytes),
      delete: (key) => changes.add(key, undefined, 0),
      commit: (done) => {
        this.underway = this.write(changes, whole).then(
          () => done(),
          async (cause: unknown) => {
            if (isCorruption(cause) || this.lost()) this.state = 'lost';
            // After a failed write, LevelDB would append to a log that it cannot read again.
            await this.release();
            done(writeError(this.path, cause));
          },
        );
      },
    };
  }

  lost(): boolean {
    if (this.state !== 'committed') return this.state === 'lost';
    try {
      if (this.database?.intact() ?? statSync(join(this.path, 'CURRENT'), { throwIfNoEntry: false }))
        return false;
    } catch {
      // An I/O error is no evidence, and the next commit reports it.
      return false;
    }
    this.state = 'lost';
    return true;
  }

  setAside(file: string, records: Iterable<StoreRecord>, done: (error?: Error) => void): void {
    const { folder } = this.options;
    const path = join(folder, file);
    const written = this.settingAside.then(async () => {
      if (basename(file) !== file) throw new Error('it is not in the state folder');
      await makeFolders(folder);
      await writeBackup(path, pagesOf(backupParts(new Map([[this.engine, records]]))));
    });
    this.settingAside = written.then(
      () => done(),
      (cause: unknown) => done(writeError(path, cause)),
    );
  }

  async close(): Promise<void> {
    this.closed = true;
    await Promise.all([this.underway, this.settingAside]);
    await this.mark.flush();
    await this.release();
  }

  private async findAndRead(): Promise<StoreContents> {
    const { folder, backoff = new Backoff() } = this.options;
    undoInterruptedReplacement(this.path);
    const names = await namesIn(folder);
    if (names.some((name) => STAGING.test(name)))
      throw new Error('a restore has not finished: stop the node, empty its folder and restore again');
    this.attempted = this.mark.read();
    const found = [basename(this.path), `${this.engine}.store`].find((name) => names.includes(name));
    if (found === undefined) {
      if (this.attempted > 0) return this.damaged('it is missing');
      this.state = 'absent';
      return { records: [] };
    }
    await checkUsable(join(folder, found));
    if (found !== basename(this.path)) {
      await rename(join(folder, found), this.path);
      this.mark.committed((this.attempted ||= 1));
    }
    // An earlier attempt may have ended between the rename and this.
    await syncFolder(folder);
    return backoff.attempt(async () => {
      try {
        return { records: await this.read() };
      } catch (error) {
        await this.release();
        if (!isCorruption(error)) throw error;
        // LevelDB maps its tables into memory, so EIO looks like a crash.
        await checkReadable(this.path);
        return this.damaged(reason(error));
      }
    });
  }

  private damaged(why: string): StoreContents {
    this.state = 'damaged';
    this.tally = new Tally();
    return { records: [], damage: `${this.path}: ${why}` };
  }

  private async read(): Promise<StoreRecord[]> {
    const names = await namesIn(this.path);
    const isNew = this.attempted === 0 && !names.some((name) => DATA.test(name));
    if (!isNew && !names.includes('CURRENT')) throw new Corruption('its file CURRENT is missing');
    const database = (this.database = await this.openWhenFree(isNew));
    const { sum, commit } = await database.seal();
    const records = await database.records(this.tally, this.options.maxBytes ?? loadableBytes());
    if (sum !== this.tally.sum) throw new Corruption('its checksum is wrong');
    if (commit < this.attempted) throw new Corruption(`it ends at commit ${commit} of ${this.attempted}`);
    await discardLeftovers(this.path);
    this.attempted = this.committed = commit;
    this.state = 'committed';
    // The tables that were read stay mapped, and count as resident memory, until the database closes.
    if (this.tally.bytes > REOPEN_BYTES) await this.release();
    (this.database ?? (await this.reopen())).scheduleCompaction(this.tally.bytes);
    return records;
  }

  private async openWhenFree(create: boolean): Promise<Database> {
    const { log, lockWait = LOCK_WAIT_MS } = this.options;
    const began = performance.now();
    for (let attempt = 0; ; attempt++) {
      const probed = await runProbe(this.path);
      if (probed === 'crashed') throw new Corruption('LevelDB crashes when it reads the files');
      try {
        if (probed !== 'locked') return await this.open(create);
      } catch (error) {
        if (!isLocked(error)) throw error;
      }
      const message = `another process has ${this.path}`;
      if (this.closed || performance.now() - began >= lockWait)
        throw new CoterieError('COTERIE_E_STATE_READ', `${message}: each node needs a folder of its own`);
      if (attempt === 0) log.warn(`${message}: waiting for it to end`);
      await sleep(250);
      await checkUsable(this.path);
    }
  }

  private async write(changes: Changes, whole: boolean): Promise<void> {
    if (this.closed || this.state === 'unloaded') throw new Error('it is not open');
    if (!whole && this.state === 'lost') throw new Error(LOST);
    if (!whole && this.needsWhole) throw new Error('only a whole batch can follow one that has failed');
    if (this.state === 'damaged' || (whole && this.lost())) await this.moveAside();
    const database = await (this.state === 'absent' && (changes.isLarge || this.isMost(changes))
      ? this.writeFirst(changes)
      : this.writeNext(changes, whole));
    const commit = this.attempted;
    if (this.state === 'lost') throw new Error(LOST);
    this.state = 'committed';
    this.needsWhole = false;
    this.committed = commit;
    this.mark.committed(commit);
    database.scheduleCompaction(this.tally.bytes);
  }

  /** The seal of the commit in flight, once the tally has all its changes. */
  private readonly seal = (): Seal => ({ format: FORMAT, sum: this.tally.sum, commit: this.attempted });

  private async writeFirst(changes: Changes): Promise<Database> {
    this.attempted++;
    await makeFolders(this.options.folder);
    await createWith(this.path, changes, this.seal);
    this.state = 'created';
    this.committed = this.attempted;
    return this.reopen();
  }

  private async writeNext(changes: Changes, whole: boolean): Promise<Database> {
    if (this.state === 'absent') await this.create();
    const database = this.database ?? (await this.reopen());
    this.attempted++;
    if (changes.isLarge || this.isMost(changes)) return this.writeLarge(database, changes, whole);
    if (changes.isSmall && !whole) await database.writeSlice(changes.asOneSlice(), this.seal());
    else await database.write(changes.slices(), this.seal, whole);
    return database;
  }

  private isMost({ bytes }: Changes): boolean {
    return bytes > Math.max(STAGED_BYTES, STAGED_SHARE * this.tally.bytes);
  }

  /** Returns the database, opened again: only one thread can have it at a time. */
  private async writeLarge(database: Database, changes: Changes, whole: boolean): Promise<Database> {
    if (!database.intact()) throw new Corruption(LOST);
    const { path, tally } = this;
    if (this.isMost(changes) && (await freeBytes(path)) > changes.bytes + tally.bytes) {
      await replaceWith(path, database, changes, this.seal, whole);
      await this.release();
    } else {
      const { commit: base } = await database.seal();
      await this.release();
      if (!(await commitInWorker({ path, base, whole }, changes, this.seal))) {
        const reopened = await this.reopen();
        await reopened.write(changes.slices(), this.seal, whole);
        await reopened.flushMemtable();
        await this.release();
      }
    }
    this.committed = this.attempted;
    return this.reopen();
  }

  private async moveAside(): Promise<void> {
    const { folder, log } = this.options;
    await this.release();
    await makeFolders(folder);
    const names = await namesIn(folder);
    const exists = names.includes(basename(this.path));
    // After a crash before the commit, the new folder must not pass for a store that was never written.
    await this.mark.ensure((this.attempted ||= 1));
    if (exists) {
      if ((await runProbe(this.path)) === 'locked') throw new Error('another process has it');
      let aside = `${this.path}.damaged`;
      for (let n = 2; names.includes(basename(aside)); n++) aside = `${this.path}.damaged-${n}`;
      await rename(this.path, aside);
      log.warn(`the damaged files are now in ${aside}`);
    }
    this.state = 'absent';
  }

  private async create(): Promise<void> {
    await makeFolders(this.options.folder);
    await mkdir(this.path, 0o700).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'EEXIST' ? new Corruption('another process has created it') : error;
    });
    this.state = 'created';
    this.committed = 0;
  }

  /** The files may have changed while the database was closed. */
  private async reopen(): Promise<Database> {
    const isNew = this.state === 'created';
    if (this.lost()) throw new Error(LOST);
    if (isNew) await makeFolders(this.path);
    await checkUsable(this.path);
    const database = (this.database = await this.open(isNew));
    const { commit } = await database.seal();
    if (commit < this.committed || commit > this.attempted) throw new Corruption(LOST);
    // LevelDB does not make the name of its own folder durable.
    await syncFolder(this.options.folder);
    return database;
  }

  private open(create: boolean): Promise<Database> {
    return Database.open(this.path, create, this.options.memtables?.bytesFor(this.engine));
  }

  private async release(): Promise<void> {
    const { database } = this;
    this.database = undefined;
    await database?.close();
  }
}

/** The records and the state that is made of them are in memory together, and the node needs some for itself. */
function loadableBytes(): number {
  return Math.floor(systemMemory().processBytes / 2.5);
}

function writeError(path: string, cause: unknown): CoterieError {
  return new CoterieError('COTERIE_E_STATE_WRITE', `cannot write ${path}: ${reason(cause)}`, { cause });
}
