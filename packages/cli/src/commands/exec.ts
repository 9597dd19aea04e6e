import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { DaemonCommand, divideAtDashes, launchCode } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';

export default class Exec extends DaemonCommand {
  static override summary = 'Run a program that talks to the chosen daemon';
  static override description =
    "Sets COTERIE_RUN_DIR for the program, so that the client libraries find the daemon. The command exits with the program's exit code, with 127 if the program does not exist, or with 126 if it cannot be run.";
  static override usage = 'exec [--node ID | --run-dir FOLDER] -- PROGRAM [ARGUMENTS]';
  static override examples = ['<%= config.bin %> exec --node 2 -- node dist/example.js'];
  static override strict = false;

  async run(): Promise<void> {
    const line = divideAtDashes(this.argv);
    const { argv, flags } = await this.parse(Exec, line.own);
    const [program, ...args] = [...(argv as string[]), ...line.program];
    if (program === undefined)
      throw new CoterieError('COTERIE_E_USAGE', 'missing program; usage: exec -- PROGRAM');
    const child = spawn(program, args, {
      stdio: 'inherit',
      env: { ...process.env, COTERIE_RUN_DIR: this.runDir(flags) },
    });
    const ended = once(child, 'exit').catch((cause: NodeJS.ErrnoException) => {
      process.exitCode = launchCode(cause.message, cause.code);
      throw new CoterieError('COTERIE_E_USAGE', `cannot run ${program}: ${cause.message}`, { cause });
    });
    // The program decides what a signal means. A terminal also sends its signals to the program itself.
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
    const [code, signal] = (await ended) as [number | null, NodeJS.Signals | null];
    process.exitCode = signal === null ? (code ?? 1) : 128 + constants.signals[signal];
  }
}
