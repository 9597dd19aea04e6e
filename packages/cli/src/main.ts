import { readFileSync } from 'node:fs';
import { paint } from '@coterie/cli-kit';
import { errorCode, outputFailed, outputWritten, runningCluster } from '@coterie/cli-kit/internal';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { decodeText } from '@coterie/sdk/host';
import { attempt, describeFullDisk, removalIn } from '@coterie/sdk/internal';
import { run, settings, type Errors } from '@oclif/core';
import { discovery } from './discovery.js';
import { configurationOf } from './doctor/configuration-file.js';
import { oldDaemonNotice } from './old-daemon.js';

/** Runs the command line; the exit code is 0, 1 for an error, or that of the command (2: not quorate). */
export async function main(given: string[]): Promise<void> {
  // Commands are compiled; without this oclif looks for their TypeScript sources.
  settings.enableAutoTranspile = false;
  // The help command of oclif is a separate package; --help does the same.
  const args = given[0] === 'help' ? [...given.slice(1), '--help'] : given;
  try {
    await run(args, await discovery(args, process.cwd()));
  } catch (error) {
    // A plugin may bring its own copy of oclif, so instanceof does not tell.
    const { code, oclif } = Object(error) as Partial<Errors.ExitError>;
    if (code === 'EEXIT') process.exitCode = oclif?.exit ?? 0;
    // If the command was interrupted because its output has failed, that is the only error to report.
    else if (!outputFailed.aborted || (error as Error)?.name !== 'AbortError') {
      process.stderr.write(`${await describe(error)}\n`);
      process.exitCode ??= 1;
    }
  }
  await outputWritten();
}

/** The user can act on an error with a code. Any other error is a defect, and its stack says where it came from. */
async function describe(error: unknown): Promise<string> {
  if (!(error instanceof Error)) return String(error);
  const code = errorCode(error);
  if (code === undefined) return describeFullDisk(error) ?? error.stack ?? error.message;
  const hint = await hintFor(error);
  return `${paint.bad(code)}: ${error.message}${hint === undefined ? '' : `\n${hint}`}`;
}

async function hintFor(error: Error): Promise<string | undefined> {
  if (error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_ABSENT') return hintForNoDaemon();
  const refused = error instanceof ServiceError && error.code === 'COTERIE_E_CLIENT_REQUEST';
  // `DaemonCommand` adds the run folder to its errors.
  const { runDir } = error as { runDir?: string };
  if (refused && error.csError === CsError.INVALID_PARAM && runDir !== undefined)
    return oldDaemonNotice(runDir);
  return refused && error.csError === CsError.ACCESS
    ? 'A call hook has refused, or this user has read-only access: see the readers section of corosync.conf.'
    : undefined;
}

/** A user who tries Coterie may have no cluster yet, or one that is still starting. */
function hintForNoDaemon(): string {
  const { file, node } = configurationOf(process.cwd());
  // The nodes of a development cluster share their file.
  const removal = node === undefined ? attempt(() => removalIn(decodeText(readFileSync(file)))) : undefined;
  if (removal !== undefined) return `${file}: ${removal.message}`;
  return runningCluster(process.cwd()) === undefined
    ? 'To try Coterie, run a cluster on this machine with "coterie dev".'
    : 'A development cluster is running for this folder. A node that has just started or exited needs a few seconds: try again.';
}
