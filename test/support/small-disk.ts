import { execFileSync } from 'node:child_process';
import { rmdirSync, writeFileSync, writeSync, openSync, closeSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from './launch.js';

/** A file system of its own with room for 256 KiB; only root can have one. */
export class SmallDisk {
  readonly folder = temporaryFolder('coterie-disk-');
  private readonly ballast = join(this.folder, 'ballast');

  constructor() {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'tmpfs', this.folder]);
  }

  /** Others have filled it to the last byte. */
  fill(): void {
    writeFileSync(this.ballast, '', { flag: 'a' });
    const file = openSync(this.ballast, 'a');
    try {
      for (;;) writeSync(file, Buffer.alloc(4096));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    } finally {
      closeSync(file);
    }
  }

  clear(): void {
    rmSync(this.ballast, { force: true });
  }

  remove(): void {
    execFileSync('umount', ['--lazy', this.folder]);
    rmdirSync(this.folder);
  }
}
