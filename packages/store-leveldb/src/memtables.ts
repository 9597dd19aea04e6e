const MIB_BYTES = 1024 * 1024;
/** The default of LevelDB. */
export const MEMTABLE_BYTES = 4 * MIB_BYTES;
/** LevelDB merges the tables that it makes of memtables, so larger ones save it much of that work. */
const LARGE_MEMTABLE_BYTES = 16 * MIB_BYTES;
/** `memory-model.ts` of `@coterie/define` counts on these numbers. */
const PROCESS_BYTES_PER_LARGE_MEMTABLE = 2048 * MIB_BYTES;

/** Decides which stores of a node get a large memtable: the first that ask, as far as its memory allows. */
export class Memtables {
  private readonly large = new Set<string>();

  constructor(private readonly processBytes: number) {}

  /** A store that is opened again gets the same size. */
  bytesFor(store: string): number {
    const { large } = this;
    if (large.size < Math.floor(this.processBytes / PROCESS_BYTES_PER_LARGE_MEMTABLE)) large.add(store);
    return large.has(store) ? LARGE_MEMTABLE_BYTES : MEMTABLE_BYTES;
  }
}
