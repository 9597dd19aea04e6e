import { existsSync } from 'node:fs';
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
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
import type { ClassicLevel } from 'classic-level';
import { CommitMark } from './commit-mark.js';
import { crashesLevel } from './crashes-level.js';
import { FORMAT, SEAL_KEY, Seal, checksum, decode, encode, keyBytes, keyText } from './format.js';

type Level = ClassicLevel<Uint8Array, Uint8Array>;
type Change = readonly [key: Uint8Array, value: Uint8Array | undefined];

/** Bytes that are copied to or from LevelDB in one turn of the event loop. */
const SLICE = 1024 * 1024;
/** What a record costs besides its bytes. */
const RECORD_COST = 512;
/** Milliseconds to wait for a process that still has the store, such as the one that this one replaces. */
const LOCK_WAIT = 30_000;

export interface LevelStoreOptions {
  readonly folder: string;
  readonly name: string;
  /** The name of a store that this one takes over if it does not exist itself. A restore does not know the node. */
  readonly restoredAs?: string;
  readonly storage: Pick<Storage, 'read' | 'save'>;
  readonly log: Pick<Logger, 'warn'>;
  readonly lockWait?: number;
}

/** A LevelDB database in the state folder. It is created by the first commit, and LevelDB is not loaded before. */
export class LevelStore implements DurableStore {
  private readonly path: string;
  private readonly mark: CommitMark;
  private level: Level | undefined;
  /** The checksum of each record, and their sum. */
  private readonly checksums = new Map<string, number>();
  private sum = 0;
  private commits = 0;
  private damaged = false;
  private underway: Promise<unknown> = Promise.resolve();
  private closed = false;

  constructor(private readonly options: LevelStoreOptions) {
    this.path = join(options.folder, `${options.name}.store`);
    this.mark = new CommitMark(options.storage, `${options.name}.commit`);
  }

  load(): Promise<StoreContents> {
    const loading = this.loadOrExplain();
    this.underway = loading.catch(() => undefined);
    return loading;
  }

  batch(): StoreBatch {
    const changes: Change[] = [];
    const change = (key: string, value: Uint8Array | undefined) => {
      const bytes = keyBytes(key);
      this.count(key, value && checksum(bytes, value));
      changes.push([bytes, value]);
    };
    return {
      put: change,
      delete: (key) => change(key, undefined),
      commit: (done) => {
        this.underway = this.write(changes).then(
          () => done(),
          async (cause: unknown) => {
            // After a failed write, LevelDB would append to a log that it cannot read again.
            await this.release();
            const message = `cannot write ${this.path}: ${reason(cause)}`;
            done(new CoterieError('COTERIE_E_STATE_WRITE', message, { cause }));
          },
        );
      },
    };
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.underway;
    await this.mark.flush();
    await this.release();
  }

  private async loadOrExplain(): Promise<StoreContents> {
    this.commits = this.mark.read();
    const { folder, restoredAs } = this.options;
    const restored = restoredAs && join(folder, `${restoredAs}.store`);
    if (restored && existsSync(restored) && !existsSync(this.path)) await rename(restored, this.path);
    if (this.commits === 0 && !existsSync(this.path)) return { records: [] };
    try {
      return { records: await this.read() };
    } catch (error) {
      await this.release();
      if (error instanceof CoterieError) throw error;
      this.damaged = true;
      this.checksums.clear();
      this.sum = 0;
      return { records: [], damage: `${this.path}: ${reason(error)}` };
    }
  }

  private async read(): Promise<StoreRecord[]> {
    if (!existsSync(this.path)) throw new Error('it is missing');
    const level = await this.openWhenFree();
    const iterator = level.iterator({ highWaterMarkBytes: SLICE });
    const records: StoreRecord[] = [];
    let seal: Seal | undefined = { format: FORMAT, sum: 0, commit: 0 };
    for (let some; (some = await iterator.nextv(SLICE / RECORD_COST)).length > 0;) {
      for (const [bytes, value] of some) {
        if (SEAL_KEY.equals(bytes)) seal = decode(Seal, value);
        else {
          const key = keyText(bytes);
          this.count(key, checksum(bytes, value));
          records.push([key, value]);
        }
      }
    }
    await iterator.close();
    if (seal?.sum !== this.sum) throw new Error('its checksum is wrong');
    if (seal.format !== FORMAT) throw new Error(`it has the unknown format ${seal.format}`);
    if (seal.commit < this.commits) throw new Error(`it ends at commit ${seal.commit} of ${this.commits}`);
    this.commits = seal.commit;
    return records;
  }

  private async openWhenFree(): Promise<Level> {
    const { log, lockWait = LOCK_WAIT } = this.options;
    const began = performance.now();
    for (let attempt = 0; ; attempt++) {
      if (await crashesLevel(this.path)) throw new Error('LevelDB crashes when it reads the files');
      try {
        return await this.open(this.commits === 0);
      } catch (error) {
        if ((error as { cause?: { code?: string } }).cause?.code !== 'LEVEL_LOCKED') throw error;
        const message = `another process has ${this.path}`;
        if (this.closed || performance.now() - began >= lockWait)
          throw new CoterieError('COTERIE_E_STATE_READ', `${message}: each node needs a folder of its own`);
        if (attempt === 0) log.warn(`${message}: waiting for it to end`);
        await sleep(250);
      }
    }
  }

  private async open(createIfMissing: boolean): Promise<Level> {
    const { ClassicLevel } = await import('classic-level').catch((cause: unknown) => {
      throw new CoterieError('COTERIE_E_STATE_READ', `cannot load LevelDB: ${reason(cause)}`, { cause });
    });
    if (!existsSync(this.path)) await mkdir(this.path, 0o700);
    const encodings = { keyEncoding: 'view', valueEncoding: 'view' };
    const level: Level = new ClassicLevel(this.path, { ...encodings, compression: false, createIfMissing });
    await level.open();
    this.level = level;
    return level;
  }

  private async write(changes: readonly Change[]): Promise<void> {
    if (this.closed) throw new Error('it is closed');
    const batch = (this.level ?? (await this.openToWrite())).batch();
    let cost = 0;
    for (const [key, value] of changes) {
      if (value === undefined) batch.del(key);
      else batch.put(key, value);
      cost += RECORD_COST + (value?.length ?? 0);
      if (cost < SLICE) continue;
      cost = 0;
      await new Promise(setImmediate);
    }
    const commit = ++this.commits;
    batch.put(SEAL_KEY, encode(Seal, { format: FORMAT, sum: this.sum, commit }));
    await batch.write({ sync: true });
    this.mark.committed(commit);
  }

  private async openToWrite(): Promise<Level> {
    if (this.damaged && existsSync(this.path)) {
      const aside = `${this.path}.damaged`;
      await rm(aside, { recursive: true, force: true });
      await rename(this.path, aside);
      this.options.log.warn(`the damaged files are now in ${aside}`);
    }
    this.damaged = false;
    const level = await this.open(true);
    // LevelDB does not make the name of its own folder durable.
    const parent = await open(dirname(this.path));
    await parent.sync().finally(() => parent.close());
    return level;
  }

  private async release(): Promise<void> {
    const { level } = this;
    this.level = undefined;
    await level?.close().catch(() => undefined);
  }

  private count(key: string, sum: number | undefined): void {
    this.sum = (this.sum - (this.checksums.get(key) ?? 0) + (sum ?? 0)) >>> 0;
    if (sum === undefined) this.checksums.delete(key);
    else this.checksums.set(key, sum);
  }
}

function reason(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
