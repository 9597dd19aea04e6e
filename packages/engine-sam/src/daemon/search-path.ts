/* The PATH of the configured programs, in which `node` is the daemon's own Node.js. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { Logger } from '@coterie/sdk';

export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const FOLDER = 'sam-path';
const Mode = { sticky: 0o1000, groupWrites: 0o020, othersWrite: 0o002 } as const;

/**
 * Returns the system's PATH, preceded by a folder that contains nothing but a link to the daemon's Node.js. The folder
 * of Node.js itself would also replace npm, and whatever else is installed there. If a program's user cannot follow the
 * link, the search continues in the system's folders.
 */
export function searchPath(runDir: string, log: Pick<Logger, 'warn'>, node = process.execPath): string {
  try {
    const ofSystem = SYSTEM_PATH.split(':')
      .map((folder) => join(folder, 'node'))
      .find(existsSync);
    if (ofSystem !== undefined && realpathSync(ofSystem) === node) return SYSTEM_PATH;
    return `${linkIn(realpathSync(runDir), node)}:${SYSTEM_PATH}`;
  } catch (error) {
    log.warn(`programs do not find the daemon's Node.js, ${node}, as "node": ${(error as Error).message}`);
    return SYSTEM_PATH;
  }
}

/** Returns the folder of the link. */
function linkIn(runDir: string, node: string): string {
  if (runDir.includes(':')) throw new Error(`PATH cannot contain ${runDir}, because of its colon`);
  checkWriters(runDir);
  const folder = join(runDir, FOLDER);
  if (!existsSync(folder)) mkdirSync(folder, 0o755);
  // Whatever the umask, the programs of other users must enter it.
  chmodSync(folder, 0o755);
  // A program that has outlived the previous daemon may be using the link.
  const next = join(folder, '.node');
  rmSync(next, { force: true });
  symlinkSync(node, next);
  renameSync(next, join(folder, 'node'));
  return folder;
}

/** Whoever can replace a folder of the PATH can run code as the user of any program. */
function checkWriters(folder: string, isAncestor = false): void {
  const { uid, gid, mode } = statSync(folder);
  const writers = Mode.othersWrite | (gid === process.getegid!() ? 0 : Mode.groupWrites);
  const isProtected = (mode & writers) === 0 || (isAncestor && (mode & Mode.sticky) !== 0);
  if (!isProtected || (uid !== 0 && uid !== process.geteuid!()))
    throw new Error(`other users can write to ${folder}, so PATH must not contain a folder below it`);
  if (folder !== '/') checkWriters(dirname(folder), true);
}
