import { randomUUID } from 'node:crypto';
import {
  accessSync,
  closeSync,
  constants,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { getSystemErrorMap } from 'node:util';
import { attempt } from '@coterie/contract';

/*
 * Finds out whether a path can be written. Permissions do not tell: root passes every check in /proc, and can make
 * nothing there. So this writes a temporary file, and removes it.
 */

/** Why a path cannot be written. */
export interface Obstacle {
  readonly reason: string;
  /** False if the daemon may still succeed, because it runs as another user, or the disk has room by then. */
  readonly certain: boolean;
}

/** @param makesFolder whether the writer makes the file's folder if that is missing */
export function obstacleToFile(path: string, makesFolder: boolean): Obstacle | undefined {
  return probing(path, () => {
    const found = look(path);
    if (found === undefined) {
      if (isLink(path)) return obstacleToFile(resolve(dirname(path), readlinkSync(path)), false);
      if (!makesFolder && look(dirname(path)) === undefined)
        return certainly(`${dirname(path)} does not exist`);
      return obstacleToFolder(dirname(path));
    }
    if (found.isDirectory()) return certainly('it is a folder');
    if (found.isSocket()) return certainly('it is a socket');
    // To open and close a FIFO would end its reader.
    if (found.isFile()) closeSync(openSync(path, constants.O_WRONLY | constants.O_APPEND));
    else accessSync(path, constants.W_OK);
    return undefined;
  });
}

/** Returns the obstacle for a writer that creates the folder and its parents if they are missing. */
export function obstacleToFolder(path: string): Obstacle | undefined {
  return path === '' ? certainly('the path is empty') : obstacleBelow(path, false);
}

/** @param deeper the files are to be in a new folder below `path` */
function obstacleBelow(path: string, deeper: boolean): Obstacle | undefined {
  return probing(path, () => {
    const found = look(path);
    if (found === undefined) {
      if (isLink(path)) return certainly(`${path} is a dangling symbolic link`);
      return dirname(path) === path
        ? certainly(`${path} does not exist`)
        : obstacleBelow(dirname(path), true);
    }
    if (!found.isDirectory()) return certainly(`${path} is not a folder`);
    const probe = join(path, `.coterie-${randomUUID()}`);
    try {
      if (deeper) mkdirSync(probe, 0o700);
      writeFileSync(deeper ? join(probe, 'file') : probe, '\n', { flag: 'wx', mode: 0o600 });
    } finally {
      rmSync(probe, { recursive: true, force: true });
    }
    return undefined;
  });
}

function probing(path: string, test: () => Obstacle | undefined): Obstacle | undefined {
  try {
    return test();
  } catch (error) {
    const { code, errno, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return certainly(`nothing can be made in ${path}`);
    const reason = `${getSystemErrorMap().get(errno ?? 0)?.[1] ?? message} at ${path}`;
    if (code === 'EACCES' || code === 'EPERM') return { reason, certain: isOwn(path) };
    return { reason, certain: code !== 'ENOSPC' && code !== 'EDQUOT' };
  }
}

/** Returns whether the user of this process is root or the owner, so no other user is likely to have more rights. */
function isOwn(path: string): boolean {
  const uid = process.getuid?.();
  return uid === 0 || (attempt(() => statSync(path).uid === uid) ?? false);
}

function certainly(reason: string): Obstacle {
  return { reason, certain: true };
}

function look(path: string, status: (path: string) => Stats = statSync): Stats | undefined {
  try {
    return status(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw error;
  }
}

function isLink(path: string): boolean {
  return look(path, lstatSync)?.isSymbolicLink() ?? false;
}
