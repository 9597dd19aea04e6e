import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { attempt, processRuns } from '@coterie/sdk/internal';
import './errors.js';

const UNREACHED: readonly string[] = [
  'COTERIE_E_CLIENT_ABSENT',
  'COTERIE_E_CLIENT_LOST',
  'COTERIE_E_CLIENT_TIMEOUT',
];

/**
 * So many may be free again after a failure: those of the command's other connections, and the one that libuv frees for
 * a moment to turn a connection away.
 */
const TRANSIENT_DESCRIPTORS = 8;

/** Replaces the error of a failed connection with its cause, if the daemon runs and its process shows one. */
export function withCause<E>(error: E, runDir: string): E | CoterieError {
  if (!(error instanceof CoterieError) || !UNREACHED.includes(error.code)) return error;
  const pid = Number(attempt(() => readFileSync(join(runDir, 'coteried.pid'), 'utf8')));
  if (!Number.isInteger(pid) || pid <= 0 || !processRuns(pid)) return error;
  const daemon = `the daemon at ${runDir} (process ${pid})`;
  // A daemon that was killed leaves both files, and one that has stopped leaves neither.
  if (error.code === 'COTERIE_E_CLIENT_ABSENT' && !existsSync(join(runDir, SOCKET_NAME))) {
    const message = `${daemon} runs, but its socket was deleted: try again, because it makes a new one; if it cannot, its log says why`;
    return new CoterieError('COTERIE_E_IPC_SOCKET', message, { cause: error });
  }
  const limit = attempt(() => exhaustedLimit(pid));
  if (limit === undefined) return error;
  const raise = `prlimit --pid ${pid} --nofile=${Math.max(2 * limit, 4096)}`;
  const message = `${daemon} has used all of its ${limit} file descriptors: to raise the limit, run "${raise}"`;
  return new CoterieError('COTERIE_E_IPC_DESCRIPTORS', message, { cause: error });
}

/** The limit of open files, if the process has reached it. @throws Error if this user may not look */
function exhaustedLimit(pid: number): number | undefined {
  const limit = Number(/^Max open files +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))?.[1]);
  const used = readdirSync(`/proc/${pid}/fd`).filter((descriptor) => Number(descriptor) < limit);
  return used.length >= limit - TRANSIENT_DESCRIPTORS ? limit : undefined;
}
