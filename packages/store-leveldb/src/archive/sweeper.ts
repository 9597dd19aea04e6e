import { rm, rmdir, stat, statfs } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { ignoreMissing, namesIn } from '../folders.js';
import type { Periods } from './disk.js';
import { foldersIn, kindOf, timeInName, type NodeFolder } from './files.js';
import {
  dataBytes,
  evictionOrder,
  expired,
  limitFor,
  reserveFor,
  type ArchivedFile,
  type ListedFolder,
  type Standing,
} from './retention.js';

export interface SweeperHost {
  /** Returns undefined for a folder that another node looks after. */
  standingOf(folder: NodeFolder): Standing | undefined;
  /** The files that the archives of the engines believe to exist. */
  known(): string[];
  forget(files: ReadonlySet<string>): void;
}

/** Deletes the files of an archive that are too old, or for which there is no space. */
export class Sweeper {
  /** The size of the files that this node looks after. */
  bytes = 0;
  /** When files have last been deleted for lack of space. */
  evictedAt = -Infinity;
  /** Undefined until the first sweep. */
  private data: number | undefined;
  /** The folders in which the last sweep has left files. */
  private filled: (NodeFolder & { standing: Standing | undefined })[] = [];
  private sharesVolume = false;
  private readonly isInStateFolder: boolean;

  constructor(
    private readonly folder: string,
    private readonly stateFolder: string,
    private readonly periods: Periods,
    private readonly host: SweeperHost,
  ) {
    this.isInStateFolder = (folder + sep).startsWith(join(stateFolder, sep));
  }

  /**
   * Returns the folders of the other histories, as `ENGINE/HISTORY`. It judges the folders of the last sweep anew, because
   * a node learns its history only after its first sweep, and the next one may have to wait for backups.
   */
  foreign(): string[] {
    const names = new Set<string>();
    for (const folder of this.filled) {
      if (folder.standing !== 'foreign') folder.standing = this.host.standingOf(folder);
      if (folder.standing === 'foreign') names.add(join(folder.engine, folder.history));
    }
    return [...names];
  }

  /** Makes room for these bytes. @throws Error if there is none */
  async claim(bytes: number): Promise<void> {
    if ((this.data === undefined || (await this.excess(bytes)) > 0) && !(await this.sweep(bytes)))
      throw new Error('its volume is nearly full, and the remaining space is left to the data');
    this.bytes += bytes;
  }

  /** Returns whether there is room for the wanted bytes afterwards. */
  async sweep(wanted = 0): Promise<boolean> {
    const known = this.host.known();
    const listed = await this.list();
    const paths = new Set(listed.flatMap(({ files }) => files.map(({ path }) => path)));
    const old = new Set(listed.flatMap((each) => expired(each, this.periods, Date.now())));
    this.host.forget(new Set(known.filter((file) => !paths.has(file))));
    await this.remove([...old]);
    const folders = listed.map((each) => ({ ...each, files: each.files.filter((file) => !old.has(file)) }));
    for (const each of folders) if (each.standing === 'retired' && each.files.length === 0) await prune(each);
    this.filled = folders.flatMap(({ files, ...folder }) => (files.length > 0 ? [folder] : []));
    this.data = dataBytes(folders);
    this.bytes = folders.flatMap(({ files }) => files).reduce((sum, { bytes }) => sum + bytes, 0);
    const own = await stat(this.folder).catch(ignoreMissing);
    this.sharesVolume = own !== undefined && own.dev === (await stat(this.stateFolder)).dev;
    return this.evict(folders, await this.excess(wanted));
  }

  private async evict(folders: readonly ListedFolder[], excess: number): Promise<boolean> {
    const evicted: ArchivedFile[] = [];
    // Only the state folder belongs to this node so entirely that it may delete another history there.
    const own = folders.filter(
      ({ standing }) => this.isInStateFolder || ['live', 'retired'].includes(standing),
    );
    for (const file of excess > 0 ? evictionOrder(own) : []) {
      if (excess <= 0) break;
      evicted.push(file);
      excess -= file.bytes;
      this.bytes -= file.bytes;
      this.evictedAt = Date.now();
    }
    await this.remove(evicted);
    return excess <= 0;
  }

  /** Returns how many bytes have to be deleted before the wanted ones may be written. */
  private async excess(wanted: number): Promise<number> {
    const data = this.data ?? 0;
    const overLimit = this.isInStateFolder ? this.bytes + wanted - limitFor(data) : 0;
    if (!this.sharesVolume) return overLimit;
    const { bavail, blocks, bsize } = await statfs(this.folder);
    // Some file systems report no size at all.
    if (blocks === 0) return overLimit;
    return Math.max(overLimit, reserveFor(data, blocks * bsize) + wanted - bavail * bsize);
  }

  private async remove(files: readonly ArchivedFile[]): Promise<void> {
    if (files.length > 0) this.host.forget(new Set(files.map(({ path }) => path)));
    for (const { path } of files) await rm(path, { force: true });
  }

  private async list(): Promise<ListedFolder[]> {
    const listed: ListedFolder[] = [];
    for (const folder of await foldersIn(this.folder)) {
      const standing = this.host.standingOf(folder);
      if (standing !== undefined) listed.push({ ...folder, standing, files: await filesOf(folder) });
    }
    return listed;
  }
}

async function filesOf(folder: NodeFolder): Promise<ArchivedFile[]> {
  const files: ArchivedFile[] = [];
  for (const name of await namesIn(folder.path)) {
    const [path, kind] = [join(folder.path, name), kindOf(name)];
    const bytes = kind && (await stat(path).catch(ignoreMissing))?.size;
    if (bytes !== undefined) files.push({ path, kind: kind!, time: timeInName(name), bytes });
  }
  return files;
}

/** Removes a node's folder, and those of its history and its engine, as far as they are empty. */
async function prune({ path }: NodeFolder): Promise<void> {
  for (const folder of [path, dirname(path), dirname(dirname(path))])
    await rmdir(folder).catch(() => undefined);
}
