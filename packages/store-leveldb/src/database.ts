import { CoterieError, u32, type StoreRecord } from '@coterie/sdk';
import type { ClassicLevel } from 'classic-level';
import { FileCheck } from './file-check.js';
import { FORMAT, SEAL_KEY, Seal, decode, encode, keyText } from './format.js';
import { Corruption, reason } from './level-errors.js';
import { DATA, bytesOf, freeBytes } from './level-files.js';
import { MEMTABLE_BYTES } from './memtables.js';
import { Slabs } from './slabs.js';
import type { Tally } from './tally.js';

export type Change = readonly [key: Uint8Array, value: Uint8Array | undefined];

/** What is copied to or from LevelDB in one turn of the event loop, and what a record costs besides its own bytes. */
export const SLICE_BYTES = 1024 * 1024;
export const RECORD_BYTES = 512;
const SLICE_RECORDS = SLICE_BYTES / RECORD_BYTES;
const COMPACTION_DELAY_MS = 5000;
const TOLERATED_GARBAGE_BYTES = 1024 * 1024;
const LAST_KEY = Buffer.alloc(16, 0xff);

export const LOST = 'its files were deleted or replaced';

/** Each `import` may look for its files again, which an installation may have removed. */
let library: typeof import('classic-level') | undefined;

/** An open LevelDB database with a seal. */
export class Database {
  private readonly files: FileCheck;
  private liveBytes = 0;
  private timer: NodeJS.Timeout | undefined;
  private compacting = false;

  private constructor(private readonly level: ClassicLevel<Uint8Array, Uint8Array>) {
    this.files = new FileCheck(level.location, () => {
      const tables = level.getProperty('leveldb.sstables').matchAll(/^ (\d+):/gm);
      return Array.from(tables, ([, number]) => `${number!.padStart(6, '0')}.ldb`);
    });
  }

  static async open(
    path: string,
    createIfMissing: boolean,
    writeBufferSize = MEMTABLE_BYTES,
  ): Promise<Database> {
    const { ClassicLevel } = (library ??= await import('classic-level').catch((cause: unknown) => {
      throw new CoterieError('COTERIE_E_STATE_READ', `cannot load LevelDB: ${reason(cause)}`, { cause });
    }));
    const options = { keyEncoding: 'view', valueEncoding: 'view', compression: false, createIfMissing };
    // LevelDB maps its open tables, which are read only once. With these minimums, some 64 MB of them stay resident.
    const mapped = { maxOpenFiles: 74, maxFileSize: 1024 * 1024 };
    const level = new ClassicLevel<Uint8Array, Uint8Array>(path, { ...options, ...mapped, writeBufferSize });
    try {
      await level.open();
      return new Database(level);
    } catch (error) {
      await level.close();
      throw error;
    }
  }

  intact(): boolean {
    return this.files.intact();
  }

  async seal(): Promise<Seal> {
    // `get` would trust a damaged Bloom filter.
    const [entry] = await this.level.iterator({ lte: SEAL_KEY, gte: SEAL_KEY, limit: 1 }).all();
    if (entry === undefined) return { format: FORMAT, sum: 0, commit: 0 };
    const format = decode(u32, entry[1]) ?? 0;
    if (format > FORMAT) throw new Error(`it has the format ${format}, which needs a later release`);
    const seal = decode(Seal, entry[1]);
    if (seal?.format !== FORMAT) throw new Corruption('its seal is invalid');
    return seal;
  }

  /** @throws CoterieError COTERIE_E_STATE_TOO_LARGE as soon as they have more than `maxBytes` */
  async records(tally: Tally, maxBytes: number): Promise<StoreRecord[]> {
    const records: StoreRecord[] = [];
    const slabs = new Slabs();
    for await (const slice of this.slices()) {
      for (const [bytes, value] of slice) {
        if (bytes.length % 2 !== 0) throw new Corruption('a key is invalid');
        const key = keyText(bytes);
        tally.count(key, bytes, value);
        records.push([key, slabs.keep(value)]);
      }
      if (tally.bytes > maxBytes)
        throw new CoterieError(
          'COTERIE_E_STATE_TOO_LARGE',
          `${this.level.location} does not fit into this node, which has the memory to load ${maxBytes} bytes: its files stay as they are, so start it with more`,
        );
    }
    return records;
  }

  /** All records but the seal. */
  async *slices(): AsyncGenerator<[key: Uint8Array, value: Uint8Array][], void> {
    const iterator = this.level.iterator({ highWaterMarkBytes: SLICE_BYTES });
    for (let slice; (slice = await iterator.nextv(SLICE_RECORDS)).length > 0;)
      yield slice.filter(([key]) => !SEAL_KEY.equals(key));
    await iterator.close();
  }

  /**
   * @param slices each is copied before the next is requested
   * @param seal is asked after the last slice
   * @param whole true: all other records are deleted
   */
  async write(
    slices: Iterable<Change[]> | AsyncIterable<Change[]>,
    seal: () => Seal,
    whole: boolean,
  ): Promise<void> {
    const batch = this.level.batch();
    if (whole) for await (const key of this.level.keys()) batch.del(key);
    for await (const slice of slices) {
      if (batch.length > 0) await new Promise(setImmediate);
      for (const [key, value] of slice) {
        if (value === undefined) batch.del(key);
        else batch.put(key, value);
      }
    }
    batch.put(SEAL_KEY, encode(Seal, seal()));
    await this.checked(() => batch.write({ sync: true }));
  }

  /** Frees its batch at once. That of {@link write} stays until V8, which does not know its size, collects it. */
  writeSlice(slice: readonly Change[], seal?: Seal): Promise<void> {
    const changes: readonly Change[] =
      seal === undefined ? slice : [...slice, [SEAL_KEY, encode(Seal, seal)]];
    const operations = changes.map(([key, value]) =>
      value === undefined ? ({ type: 'del', key } as const) : ({ type: 'put', key, value } as const),
    );
    return this.checked(() => this.level.batch(operations, { sync: true }));
  }

  private async checked(write: () => Promise<void>): Promise<void> {
    if (!this.files.beforeWrite()) throw new Corruption(LOST);
    await write();
    if (!this.files.afterWrite()) throw new Corruption(LOST);
  }

  /**
   * Otherwise the next `open` would replay the log, with three copies of it in memory. Compacting any range does this.
   */
  flushMemtable(): Promise<void> {
    return this.level.compactRange(LAST_KEY, LAST_KEY);
  }

  /** By itself LevelDB frees the space of deleted records only when about as much has been written again. */
  scheduleCompaction(liveBytes: number): void {
    this.liveBytes = liveBytes;
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      if (this.compacting) return this.scheduleCompaction(this.liveBytes);
      this.compacting = true;
      // The next commit reports a failing disk.
      void this.compact()
        .catch(() => undefined)
        .then(() => (this.compacting = false));
    }, COMPACTION_DELAY_MS).unref();
  }

  async close(): Promise<void> {
    clearTimeout(this.timer);
    await this.level.close().catch(() => undefined);
  }

  private async compact(): Promise<void> {
    const { level, liveBytes } = this;
    if ((await bytesOf(level.location, DATA)) <= 2 * liveBytes + TOLERATED_GARBAGE_BYTES) return;
    if ((await freeBytes(level.location)) < liveBytes) return;
    // LevelDB names the files that it deletes by their path, where those of another database may be by now.
    if (this.intact()) await level.compactRange(new Uint8Array(), LAST_KEY);
  }
}
