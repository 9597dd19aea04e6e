import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { attempt } from '@coterie/contract/internal';

/**
 * The daemon blocks while it looks for an account: at most for this many milliseconds, which is well below the token
 * timeout.
 */
const LOOKUP_TIMEOUT_MS = 1000;

/**
 * Returns the name of the program that a process runs, or an empty string if it is unknown or the process has ended.
 */
export function processName(pid: number): string {
  const name = attempt(() => readFileSync(`/proc/${pid}/comm`, 'utf8'))?.replace(/\n$/, '') ?? '';
  // Node.js 24 and later name their first thread so, and with it the process.
  return /^(node-)?MainThread$/.test(name) ? 'node' : name;
}

type Account = { readonly uid: number; readonly gid: number; readonly name: string; readonly home: string };

/** Accounts that were found before: a program that is started again need not wait for a directory service. */
const accounts = new Map<string, Account>();

/**
 * The account of a user, by name or number. Returns undefined if there is no such user, or no answer in
 * time.
 */
export function accountOf(user: string): Account | undefined {
  const known = accounts.get(user);
  if (known !== undefined) return known;
  const { status, stdout } = spawnSync('getent', ['passwd', '--', user], {
    encoding: 'utf8',
    timeout: LOOKUP_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  const [name = '', , uid = '', gid = '', , home = ''] = status === 0 ? stdout.split(':') : [];
  if (uid === '' || gid === '') return undefined;
  const account = { uid: Number(uid), gid: Number(gid), name, home };
  accounts.set(user, account);
  return account;
}
