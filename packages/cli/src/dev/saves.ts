import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join, normalize, relative, sep } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { decodeText } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';
import { watch, type FSWatcher } from 'chokidar';
import { Observable } from './deadline.js';
import { packageJsonIn } from './plugin-daemon.js';

/** Milliseconds in which an editor writes all files of one save. */
const SETTLE = 50;
const SOURCE = /\.([cm]?[jt]s|json)$|^corosync\.conf$/;

/** The source files of a project that are saved. */
export class Saves {
  private readonly saved = new Observable<readonly string[]>([]);

  private constructor(private readonly watcher: FSWatcher) {}

  static async in(folder: string, onError: (error: Error) => void): Promise<Saves> {
    const outputs = outputsOf(folder);
    const skipped = [
      'node_modules',
      'package-lock.json',
      ...outputs.filter((name) => name.startsWith('dist')),
    ];
    const watcher = watch(folder, {
      ignoreInitial: true,
      followSymlinks: false,
      ignored: (path) =>
        relative(folder, path)
          .split(sep)
          .some(
            (name, depth) =>
              name.startsWith('.') || skipped.includes(name) || (depth === 0 && outputs.includes(name)),
          ),
    });
    const saves = new Saves(watcher);
    watcher.on('error', (error) => onError(error as Error));
    watcher.on('all', (_, path) => {
      const file = relative(folder, path);
      if (SOURCE.test(file) && !isBesideItsSource(path)) saves.saved.value = [...saves.saved.value, file];
    });
    await once(watcher, 'ready');
    return saves;
  }

  /** The files that were saved since the last call. Waits if there are none. */
  async next(): Promise<readonly string[]> {
    await this.saved.until((files) => files.length > 0);
    await setTimeout(SETTLE);
    const files = [...new Set(this.saved.value)];
    this.saved.value = [];
    return files;
  }

  close(): Promise<void> {
    return this.watcher.close();
  }
}

/** The top folders that the build writes, which must not start the next build. */
function outputsOf(folder: string): readonly string[] {
  const { scripts, coterie } = packageJsonIn(folder);
  const tsconfig = attempt(() => decodeText(readFileSync(join(folder, 'tsconfig.json'))));
  if (scripts?.['build'] === undefined && tsconfig === undefined) return [];
  // The file may have comments.
  const outDir = /^[^/\n]*"outDir"\s*:\s*"([^"]+)"/m.exec(tsconfig ?? '')?.[1];
  const tops = [coterie?.entry, outDir].flatMap((path) => (path ? normalize(path).split(sep)[0]! : []));
  return [...tops, 'build', 'dist', 'dist-test', 'out'];
}

/** Without an `outDir`, the compiler writes there. */
function isBesideItsSource(path: string): boolean {
  const source = path.replace(/\.(?:d\.([cm]?)ts|([cm]?)js)$/, '.$1$2ts');
  return source !== path && existsSync(source);
}
