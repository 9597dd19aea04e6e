/* Decides which files of an archive are deleted, by their age and by the space that they take. */
import type { Periods } from './disk.js';
import type { NodeFolder } from './files.js';

const MIB = 1024 * 1024;
const BASE_LIMIT_BYTES = 256 * MIB;
const LIMIT_PER_DATA_BYTE = 4;

/**
 * What a folder is to this node:
 * - `live`: this node writes to it.
 * - `retired`: it has this cluster's history, but its node was removed, or its engine is no longer archived.
 * - `undecided`: this node cannot tell yet, for example because the engine is still loading.
 * - `foreign`: it has another history, and may be the last copy of that history's data.
 */
export type Standing = 'live' | 'retired' | 'undecided' | 'foreign';

export interface ArchivedFile {
  readonly path: string;
  readonly kind: 'base' | 'log' | 'partial';
  /** The time in its name. The file contains nothing that was deleted before then. */
  readonly time: number;
  readonly bytes: number;
}

export interface ListedFolder extends NodeFolder {
  readonly standing: Standing;
  readonly files: readonly ArchivedFile[];
}

/** Returns the files that are too old. A live folder keeps its latest backup, and another history keeps everything. */
export function expired({ standing, files }: ListedFolder, periods: Periods, now: number): ArchivedFile[] {
  const deadline = now - periods.keepMs - periods.intervalMs;
  if (standing === 'retired') return files.filter(({ time }) => time <= deadline);
  const times = files.filter(({ kind }) => kind === 'base').map(({ time }) => time);
  if (standing !== 'live' || times.length === 0) return [];
  // The oldest moment that one can go back to needs the last backup before it.
  const needed = Math.max(deadline, ...times.filter((time) => time <= now - periods.keepMs));
  return files.filter(({ time }) => time < Math.min(needed, Math.max(...times)));
}

/**
 * Returns the size of the data. Each engine counts with its largest backup, because a wrong bulk delete must not shrink
 * the archive that can take it back.
 */
export function dataBytes(folders: readonly ListedFolder[]): number {
  const largest = new Map<string, number>();
  for (const { engine, standing, files } of folders)
    for (const { kind, bytes } of standing === 'foreign' ? [] : files)
      if (kind !== 'log') largest.set(engine, Math.max(bytes, largest.get(engine) ?? 0));
  return [...largest.values()].reduce((sum, bytes) => sum + bytes, 0);
}

/** Returns the most that an archive in the state folder may take. */
export function limitFor(data: number): number {
  return BASE_LIMIT_BYTES + LIMIT_PER_DATA_BYTE * data;
}

/** Returns the space that the archive leaves to the stores, which may have to rewrite all of their data. */
export function reserveFor(data: number, volumeBytes: number): number {
  return 2 * data + Math.min(volumeBytes / 10, BASE_LIMIT_BYTES);
}

/**
 * Returns the files in the order in which they give up their space: first all that only serves to go further back,
 * then the latest state of other histories, and last the latest state of this cluster.
 */
export function evictionOrder(folders: readonly ListedFolder[]): ArchivedFile[] {
  const ranked = folders.flatMap(({ standing, files }) => {
    const latest = Math.max(0, ...files.filter(({ kind }) => kind === 'base').map(({ time }) => time));
    const rankOf = ({ time }: ArchivedFile): number => {
      if (standing === 'retired') return 0;
      if (standing === 'foreign') return time < latest ? 1 : 2;
      return time < latest ? 0 : 3;
    };
    // In a live folder, a partial file is the backup that is being written.
    const deletable = files.filter(({ kind }) => kind !== 'partial' || standing !== 'live');
    return deletable.map((file) => ({ file, rank: rankOf(file) }));
  });
  // A log is still of use without its backup, because it has the earlier values of the rows.
  const isLog = ({ kind }: ArchivedFile): number => Number(kind === 'log');
  ranked.sort((a, b) => a.rank - b.rank || a.file.time - b.file.time || isLog(a.file) - isLog(b.file));
  return ranked.map(({ file }) => file);
}
