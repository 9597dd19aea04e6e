import { basename } from 'node:path';
import type { ProcessEnd } from '@coterie/sdk';
import { checkArgument, checkOptions } from '@coterie/sdk/portable';
import { Variable } from '../supervision/channel.js';
import { Supervised } from './supervised.js';
import { supervise, type ProgramTerms, type SuperviseOptions } from './supervisor.js';

/** The terms of a program, without those that do not apply to a program that registers itself. */
export type RegisterTerms = Partial<Omit<ProgramTerms, 'command' | 'health' | 'environment'>>;

/**
 * Makes this process the supervisor of its own program, as sam_register does. In this process the call never resolves.
 * The program is started again as a supervised process, and the promise resolves there. So call this early in a
 * program: both processes run the code before the call.
 *
 * Terms and options apply to the supervisor. If the daemon or another supervisor has started the program, its terms
 * apply instead. The supervisor exits with the program's exit code when it does not restart the program. SIGTERM,
 * SIGINT and SIGHUP to the supervisor end both processes.
 *
 * @throws CoterieError COTERIE_E_CLIENT_* if there is no daemon, which is needed for the record and for quorum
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
    { name, stopOn: ['SIGTERM', 'SIGINT', 'SIGHUP'], ...checkOptions(options) },
  );
  const { end, failed } = await supervisor.ended;
  process.exit(exitCode(end, failed));
}

/** The exit code of the program, or 1 if a signal ended it or it could not be started. */
export function exitCode(end: ProcessEnd | undefined, failed: boolean): number {
  if (end?.kind === 'exit') return end.code;
  return failed || end?.kind === 'signal' ? 1 : 0;
}
