import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '@coterie/sdk/internal';
import { SmallDisk } from '@coterie/test-support';
import type { DiskState, Stored } from '../driver.js';
import { valuesIn } from '../values.js';

/** The files of a folder, by their relative paths. */
export type Files = ReadonlyMap<string, Buffer>;

/** A node's state folder, on a file system of its own. */
export class Volume {
  private readonly disk = new SmallDisk();
  readonly folder = join(this.disk.folder, 'state');

  constructor() {
    this.remount('size=16m');
    mkdirSync(this.folder, 0o700);
  }

  /** Linux makes a file system read-only only while no file is open for writing. */
  set(state: DiskState): void {
    this.remount(state === 'read-only' ? 'ro' : 'rw');
    if (state === 'full') this.disk.fill();
    else if (state === 'sound') this.disk.clear();
  }

  /** A running node may rename files meanwhile, so it reads until the names stay the same. */
  files(): Files {
    for (;;) {
      const paths = this.paths();
      const files = attempt(
        () => paths && new Map(paths.map((path) => [path, readFileSync(join(this.folder, path))])),
      );
      if (files !== undefined && this.paths()?.join() === paths?.join()) return files;
    }
  }

  stored(): Stored {
    const files = [...this.files()];
    const find = (pattern: RegExp): string[] =>
      valuesIn(files.filter(([path]) => pattern.test(path)).map(([, bytes]) => bytes));
    return { inStores: find(/\.store\//), inBackups: find(/\.backup$/) };
  }

  replace(files: Files = new Map()): void {
    for (const name of readdirSync(this.folder))
      rmSync(join(this.folder, name), { recursive: true, force: true, maxRetries: 3 });
    for (const [path, bytes] of files) {
      mkdirSync(dirname(join(this.folder, path)), { recursive: true, mode: 0o700 });
      writeFileSync(join(this.folder, path), bytes, { mode: 0o600 });
    }
  }

  damage(store: string): void {
    for (const path of this.files().keys())
      if (path.startsWith(`${store}/`)) truncateSync(join(this.folder, path), 5);
  }

  /** Resolves after so many changes of files whose names match, or after the timeout. */
  changes(names: RegExp, count: number, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      let seen = 0;
      const watcher = watch(this.folder, { signal: AbortSignal.timeout(timeoutMs) }, (_, name) => {
        if (names.test(name ?? '') && ++seen === count) watcher.close();
      }).once('close', resolve);
    });
  }

  remove(): void {
    this.disk.remove();
  }

  private paths(): string[] | undefined {
    try {
      const all = readdirSync(this.folder, { recursive: true, encoding: 'utf8' });
      return all.filter((path) => statSync(join(this.folder, path)).isFile());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).path === this.folder) throw error;
      return undefined;
    }
  }

  private remount(option: string): void {
    execFileSync('mount', ['-o', `remount,${option}`, this.disk.folder]);
  }
}
