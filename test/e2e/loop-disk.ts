import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, renameSync, truncateSync, writeFileSync } from 'node:fs';

/** An ext4 file system in a file. The file has what a disk would have, and lacks what is in the page cache only. Needs root. */
export class LoopDisk {
  private readonly image: string;

  constructor(readonly folder: string) {
    this.image = `${folder}.image`;
    writeFileSync(this.image, '');
    truncateSync(this.image, 32 * 1024 * 1024);
    execFileSync('mkfs.ext4', ['-q', '-m', '0', this.image]);
    mkdirSync(folder);
    this.mount();
  }

  /** Call it when no process uses the disk any more. */
  losePower(): void {
    execFileSync('cp', ['--sparse=always', this.image, `${this.image}.copy`]);
    execFileSync('umount', [this.folder]);
    renameSync(`${this.image}.copy`, this.image);
    this.mount();
  }

  /** Every write blocks until {@link thaw}. */
  freeze(): void {
    execFileSync('fsfreeze', ['--freeze', this.folder]);
  }

  thaw(): void {
    spawnSync('fsfreeze', ['--unfreeze', this.folder]);
  }

  remove(): void {
    execFileSync('umount', ['--lazy', this.folder]);
  }

  /** The journal does not commit by itself meanwhile, so only fsync saves data. */
  private mount(): void {
    execFileSync('mount', ['-o', 'loop,commit=300', this.image, this.folder]);
  }
}
