import { once } from 'node:events';
import { normalize, relative, sep } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { watch, type FSWatcher } from 'chokidar';
import { Observable } from './deadline.js';
import { packageJsonIn } from './plugin-daemon.js';

/** Milliseconds in which an editor writes all files of one save. */
const SETTLE = 50;
const SOURCE = /\.([cm]?[jt]s|json)$/;

/** The source files of a project that are saved. */
export class Saves {
  private readonly saved = new Observable<readonly string[]>([]);

  private constructor(private readonly watcher: FSWatcher) {}

  static async in(folder: string, onError: (error: Error) => void): Promise<Saves> {
    const skipped = ['node_modules', 'package-lock.json', ...outputsOf(folder)];
    const watcher = watch(folder, {
      ignoreInitial: true,
      followSymlinks: false,
      ignored: (path) =>
        relative(folder, path)
          .split(sep)
          .some((name) => name.startsWith('.') || skipped.includes(name)),
    });
    const saves = new Saves(watcher);
    watcher.on('error', (error) => onError(error as Error));
    watcher.on('all', (_, path) => {
      if (SOURCE.test(path)) saves.saved.value = [...saves.saved.value, relative(folder, path)];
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

/** What the build writes must not start the next build. */
function outputsOf(folder: string): readonly string[] {
  const { scripts, coterie } = packageJsonIn(folder);
  if (scripts?.['build'] === undefined) return [];
  const [top = 'dist'] = normalize(coterie?.entry ?? 'dist').split(sep);
  return [top, 'dist', 'dist-test'];
}
