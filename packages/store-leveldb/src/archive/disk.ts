/** Runs one task at a time. */
export class Lane {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.last.then(task);
    this.last = result.catch(() => undefined);
    return result;
  }
}

/**
 * What the archives of all engines share. LevelDB and all file operations use the same four threads of Node.js. So all
 * work on the archive's files runs in two lanes, and a mount that hangs leaves two threads to the stores.
 */
export interface Disk {
  readonly logs: Lane;
  readonly backups: Lane;
  /** The size of the commits that wait in memory. */
  unwrittenChars: number;
  /** Called in a lane before these bytes are written. It may delete old files. @throws Error if there is no space */
  claim(bytes: number): Promise<void>;
}

/** For how long one can go back, and the longest time between two backups. */
export interface Periods {
  readonly keepMs: number;
  readonly intervalMs: number;
}
