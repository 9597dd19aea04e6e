import { basename } from 'node:path';
import type { ProcessEnd } from '@coterie/sdk';
import { checkArgument } from '@coterie/sdk/portable';
import { Variable } from '../supervision/channel.js';
import { Supervised } from './supervised.js';
import { supervise, type ProgramTerms, type SuperviseOptions } from './supervisor.js';

/**
 * The supervision settings for a program that calls `register`. They exclude the settings that do not apply to such a
 * program.
 */
export type RegisterTerms = Partial<Omit<ProgramTerms, 'command' | 'health' | 'environment'>>;

/**
 * Makes this process the supervisor of its own program, like `sam_register` in libsam. The program is started again in
 * a supervised child process. The promise resolves in that child process, and never in this process. Both processes run
 * the code that precedes the call, so call this function early.
 *
 * `terms` and `options` configure the supervisor. If the daemon or another supervisor has started the program, the
 * terms of that supervisor apply instead.
 *
 * When the supervisor does not restart the program, it exits with the program's exit code. Sending SIGTERM, SIGINT or
 * SIGHUP to the supervisor ends both processes.
 * @throws CoterieError COTERIE_E_CLIENT_* if no daemon is running. The daemon is needed to list the program and to
 * check quorum.
 */
export async function register(
  terms: RegisterTerms = {},
  options: SuperviseOptions = {},
): Promise<Supervised> {
  if (process.env[Variable.descriptor] !== undefined) return new Supervised(process.env);
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)] as const;
  const name = basename(process.argv[1] ?? process.execPath);
  const supervisor = await supervise(
    { ...checkArgument('terms', terms, 'object'), command, health: 'library' },
    { name, stopOn: ['SIGTERM', 'SIGINT', 'SIGHUP'], ...checkArgument('options', options, 'object') },
  );
  const { end, failed } = await supervisor.ended;
  process.exit(exitCode(end, failed));
}

/**
 * Returns the exit code that a supervisor should report for its program. If the program exited, this is the program's
 * own exit code. Otherwise, it is 1 if a signal ended the program or `failed` is true, and 0 if neither applies.
 */
export function exitCode(end: ProcessEnd | undefined, failed: boolean): number {
  if (end?.kind === 'exit') return end.code;
  return failed || end?.kind === 'signal' ? 1 : 0;
}
