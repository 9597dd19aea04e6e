/* What `spares.ts` and `wait-as-spare.ts` share. */
import { statSync } from 'node:fs';

/** The environment variable that contains the {@link SpareOrder}, as JSON. */
export const SPARE_VARIABLE = 'COTERIE_DEV_SPARE';

export interface SpareOrder {
  /** The descriptor on which the spare sends its {@link Stamps} as a line of JSON, and is then told to go on. */
  readonly channel: number;
  /** The real path of the program, from which the spare finds the SDK. */
  readonly program: string;
  readonly cwd: string;
  readonly modules: readonly string[];
  readonly isDaemon: boolean;
}

/** The files and folders on which the modules of a spare depend, each with its {@link stampOf}. */
export type Stamps = readonly (readonly [path: string, stamp: string])[];

/** Changes with each write, and when the path leads to another file. It is empty if there is no such file. */
export function stampOf(path: string): string {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats === undefined ? '' : `${stats.ctimeMs} ${stats.ino} ${stats.size}`;
  } catch {
    return '';
  }
}
