/* Finds the program coterie-keeper, and encodes its input: see docs/internals/keeper.md. */
import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { invalidArgument } from '../../portable/invalid-argument.js';
import type { ProcessLease, ProgramToStart } from '../../ports/processes.js';

// The supervisor keeps the keeper's executable file open, and starts each keeper from that file descriptor. It can
// therefore still start keepers after an upgrade has removed the file.

/** The name fills `sun_path`, because versions of Node.js disagree on the padding of a shorter one. */
const ADDRESS_LENGTH = 107;

type Found = { readonly path?: string; readonly problem?: string };

let found: Found | undefined;

/** A missing file is searched again, because a package manager may be about to restore it. */
export function findKeeper(): Found {
  if (found !== undefined) return found;
  if (process.platform !== 'linux' || 'bun' in process.versions)
    return { problem: 'the keeper needs Linux and Node.js' };
  try {
    const home = join(import.meta.dirname, '../../..');
    const remedy = `To build it, type: npm --prefix ${home} run build:native`;
    // As with the addons, a local build comes first, and LIBC=musl excludes the prebuilt file.
    const path = [
      'build/Release',
      ...(process.env['LIBC'] === 'musl' ? [] : [`prebuilds/linux-${process.arch}`]),
    ]
      .map((folder) => join(home, 'native', folder, 'coterie-keeper'))
      .find(existsSync);
    if (path === undefined) return { problem: `@coterie/contract has no keeper for this system. ${remedy}` };
    return (found = probe(path, remedy));
  } catch (error) {
    return { problem: `the keeper is not accessible: ${(error as Error).message}` };
  }
}

/** Prefers a descriptor, which outlasts the removal of the file, as by `npm ci`. That needs /proc. */
function probe(file: string, remedy: string): Found {
  const options = { env: {}, stdio: 'ignore' } as const;
  const descriptor = openSync(file, 'r');
  const path = `/proc/self/fd/${descriptor}`;
  if (spawnSync(path, options).status === 0) return { path };
  closeSync(descriptor);
  const { status, error } = spawnSync(file, options);
  if (status === 0) return { path: file };
  return { problem: `the keeper does not run: ${error?.message ?? `exit code ${status}`}. ${remedy}` };
}

export function socketName(address: string): string {
  return `coterie-keeper-${address}`.padEnd(ADDRESS_LENGTH, '-').slice(0, ADDRESS_LENGTH);
}

/**
 * The program's variables are wrapped, so that its LD_PRELOAD cannot affect a keeper that runs as root. So are its
 * arguments, so that `pkill -f` does not match the keeper.
 */
export function keeperEnvironment(
  { command, channel, directory, login, keeper = {} }: ProgramToStart,
  variables: NodeJS.ProcessEnv,
  account: { readonly uid: number; readonly gid: number; readonly name?: string } | undefined,
  address: string,
): NodeJS.ProcessEnv {
  const numbered = (prefix: string, values: readonly string[]): NodeJS.ProcessEnv =>
    Object.fromEntries(values.map((value, i) => [`${prefix}_${i}`, value]));
  const flag = (on: boolean | undefined): string | undefined => (on ? '1' : undefined);
  const settings = Object.entries(variables).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${value}`,
  );
  return {
    ...numbered('ARG', command),
    ...numbered('ENV', settings),
    ACCOUNT: account && `${account.uid} ${account.gid}`,
    LOGIN: login ? account?.name : undefined,
    DIRECTORY: directory,
    ADDRESS: socketName(address),
    LEASE: keeper.lease && leaseCommand(keeper.lease),
    CHANNEL: flag(channel),
    OUTPUT: flag(keeper.capturesOutput),
    FOLLOW: flag(keeper.followsDaemon),
  };
}

/** The deadline is absolute, so a delay on the way to the keeper does not extend the lease. */
export function leaseCommand({ duration, grace, signal, watchesChannel }: ProcessLease): string {
  const until = Number(process.hrtime.bigint()) / 1e6 + duration;
  const number = signalNumber(signal);
  return `lease ${whole(until)} ${whole(grace)} ${number} ${watchesChannel ? 0 : number}`;
}

export function signalCommand(name: string, workerDelay: number): string {
  return `signal ${signalNumber(name)} ${whole(workerDelay)}`;
}

function whole(time: number): number {
  return Math.min(Math.ceil(time), Number.MAX_SAFE_INTEGER);
}

export function signalNumber(name: string): number {
  if (!Object.hasOwn(constants.signals, name)) throw invalidArgument(`there is no signal ${name}`);
  return constants.signals[name as NodeJS.Signals];
}

export function signalName(number: number): string {
  return Object.entries(constants.signals).find(([, each]) => each === number)?.[0] ?? `signal ${number}`;
}
