import { readdirSync, statSync, type Stats } from 'node:fs';
import { LOG, METADATA } from './level-files.js';

/** Two changes within this time may get the same timestamp: on most file systems, and on those that count seconds. */
const TICK_MS = 20;
const COARSE_TICK_MS = 2000;

/**
 * Notices that files of an open database were deleted or replaced: LevelDB would continue writing to them. While the
 * folder is unchanged, a check takes two calls of stat. The methods throw I/O errors.
 */
export class FileCheck {
  private readonly inode: number;
  private readonly metadata: readonly string[];
  private files = new Map<string, Stats>();
  private log: { readonly name: string; readonly stats: Stats } | undefined;
  /** The folder's ctime at the last scan, if any later change gets another one. */
  private scanned: number | undefined;
  private writing = false;

  /** @param tables returns the names of the tables that the database consists of now */
  constructor(
    private readonly path: string,
    private readonly tables: () => readonly string[],
  ) {
    this.inode = statSync(path).ino;
    this.metadata = [...new Set(['CURRENT', ...readdirSync(path).filter((name) => METADATA.test(name))])];
    this.intact();
  }

  /** Also notices a table that was overwritten in place. */
  intact(): boolean {
    this.scanned = undefined;
    return this.check(false);
  }

  beforeWrite(): boolean {
    return (this.writing = this.check(false));
  }

  afterWrite(): boolean {
    this.writing = false;
    return this.check(true);
  }

  /** LevelDB may replace its log between the listing and the stat, so only a repeated finding counts. */
  private check(written: boolean): boolean {
    for (let attempt = 0; attempt < 3; attempt++) {
      if (this.matches(written)) return true;
      this.scanned = undefined;
    }
    return false;
  }

  private matches(written: boolean): boolean {
    const now = Date.now();
    const folder = this.stat('');
    if (folder?.ino !== this.inode) return false;
    const { ctimeMs } = folder;
    if (ctimeMs === this.scanned) return this.logMatches(this.log!.name, written);
    const logs = readdirSync(this.path).filter((name) => LOG.test(name));
    const [newest] = logs.sort((a, b) => parseInt(b) - parseInt(a));
    if (newest === undefined || !this.filesMatch() || !this.logMatches(newest, written)) return false;
    const settled = now - ctimeMs > (ctimeMs % 1000 === 0 ? COARSE_TICK_MS : TICK_MS);
    if (settled && !this.writing) this.scanned = ctimeMs;
    return true;
  }

  private filesMatch(): boolean {
    const files = new Map<string, Stats>();
    const missing = new Set<string>();
    for (const name of this.names()) {
      const stats = this.stat(name);
      if (stats === undefined) {
        missing.add(name);
        continue;
      }
      const known = this.files.get(name) ?? stats;
      if (stats.ino !== known.ino || stats.size < known.size) return false;
      if (!name.startsWith('MANIFEST') && stats.mtimeMs !== known.mtimeMs) return false;
      files.set(name, stats);
    }
    // Compactions may have deleted tables since they were listed. LevelDB removes those from its list first.
    if (missing.size > 0 && this.names().some((name) => missing.has(name))) return false;
    this.files = files;
    return true;
  }

  private names(): string[] {
    return [...this.metadata, ...this.tables()];
  }

  /** The log grows with each write and at no other time, until one with a higher number follows it. */
  private logMatches(name: string, written: boolean): boolean {
    const { log } = this;
    const stats = this.stat(name);
    if (stats === undefined) return false;
    if (log !== undefined && (name === log.name || parseInt(name) <= parseInt(log.name))) {
      if (name !== log.name || stats.ino !== log.stats.ino) return false;
      if (!this.writing && Math.sign(stats.size - log.stats.size) !== Number(written)) return false;
    }
    if (!this.writing) this.log = { name, stats };
    return true;
  }

  private stat(name: string): Stats | undefined {
    return statSync(`${this.path}/${name}`, { throwIfNoEntry: false });
  }
}
