import { readFileSync, statfsSync } from 'node:fs';
import { freemem, tmpdir } from 'node:os';
import { temporaryFolder } from '../launch.js';

const TMPFS = '/dev/shm';
/** Bytes that must be free. Kubernetes with its images takes most. */
const ROOM = 8e9;

/**
 * As {@link temporaryFolder}, but on a tmpfs if the machine has room there. It is for trees with thousands of files, whose
 * deletion from a disk can take minutes.
 */
export function memoryFolder(prefix: string): string {
  return temporaryFolder(prefix, isUsable() ? TMPFS : tmpdir());
}

function isUsable(): boolean {
  const mount = readFileSync('/proc/mounts', 'utf8')
    .split('\n')
    .findLast((line) => line.includes(` ${TMPFS} `));
  if (mount === undefined || mount.includes('noexec')) return false;
  const { bavail, bsize } = statfsSync(TMPFS);
  return Math.min(bavail * bsize, freemem()) > ROOM;
}
