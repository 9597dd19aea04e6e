import { constants } from 'node:os';
import { DaemonCommand, Flags, divideAtDashes, launchCode, paint } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { defaultTerms, exitCode, supervise, type ProgramTerms } from '../../../client/index.js';

const milliseconds = (summary: string, fallback: number, min = 0) =>
  Flags.integer({ summary, default: fallback, min, helpValue: 'MS' });

export default class SamRun extends DaemonCommand {
  static override summary = 'Run a program, and restart it when it fails';
  static override description =
    "A program counts as failed if it exits with a code other than 0. With --health pipe, it also counts as failed if it writes nothing to file descriptor 3 within the heartbeat timeout. Ctrl-C stops the program and all processes that it has started. The command exits with the exit code of the program's last run, with 127 if the program does not exist, or with 126 if it cannot be run.";
  static override usage = 'sam run [FLAGS] -- PROGRAM [ARGUMENTS]';
  static override examples = ['<%= config.bin %> sam run --requires-quorum -- /usr/bin/myserver --port 80'];
  static override strict = false;
  static override flags = {
    name: Flags.string({ summary: 'Name of the program in "coterie sam list"; default: its file name' }),
    policy: Flags.option({ options: ['restart', 'quit', 'always'] as const, default: 'restart' as const })({
      summary: 'What to do after a failure. The value "always" also restarts the program after exit code 0',
    }),
    'requires-quorum': Flags.boolean({ summary: 'Run the program only while this node is quorate' }),
    health: Flags.option({ options: ['exit', 'pipe'] as const, default: 'exit' as const })({
      summary: 'What counts as a failure: only the exit code, or also a missed heartbeat on descriptor 3',
    }),
    interval: milliseconds('With --health pipe: the heartbeat timeout', 10_000, 100),
    'warn-signal': Flags.string({
      summary: 'Signal for a graceful shutdown',
      default: defaultTerms.warnSignal,
    }),
    'kill-timeout': milliseconds(
      'Grace period between the signal of --warn-signal and SIGKILL',
      defaultTerms.killTimeout,
    ),
    'worker-delay': Flags.integer({
      summary:
        "Time before the program's worker processes also receive the signal of --warn-signal; default: 80 % of the grace period",
      min: 0,
      helpValue: 'MS',
    }),
    backoff: milliseconds(
      'Initial restart backoff; each consecutive failure doubles it',
      defaultTerms.backoff,
      10,
    ),
    'backoff-max': milliseconds('Maximum restart backoff', defaultTerms.backoffMax, 10),
    'max-restarts': Flags.integer({
      summary: 'Consecutive restarts before the command gives up; default: no limit',
      min: 1,
    }),
    record: Flags.boolean({
      summary: 'Show the program in "coterie sam list"',
      default: true,
      allowNo: true,
    }),
  };

  async run(): Promise<void> {
    const line = divideAtDashes(this.argv);
    const { argv, flags } = await this.parse(SamRun, line.own);
    const [file, ...args] = [...(argv as string[]), ...line.program];
    if (file === undefined)
      throw new CoterieError('COTERIE_E_USAGE', 'missing program; usage: sam run -- PROGRAM');
    if (!Object.hasOwn(constants.signals, flags['warn-signal'])) {
      throw new CoterieError('COTERIE_E_USAGE', `there is no signal ${flags['warn-signal']}`);
    }
    const terms: ProgramTerms = {
      command: [file, ...args],
      policy: flags.policy,
      requiresQuorum: flags['requires-quorum'],
      health: flags.health,
      interval: flags.health === 'pipe' ? flags.interval : 0,
      warnSignal: flags['warn-signal'],
      killTimeout: flags['kill-timeout'],
      workerDelay: flags['worker-delay'],
      backoff: flags.backoff,
      backoffMax: flags['backoff-max'],
      maxRestarts: flags['max-restarts'] ?? defaultTerms.maxRestarts,
    };
    const { name, record } = flags;
    const supervisor = await supervise(terms, {
      ...(name === undefined ? {} : { name }),
      recorded: record,
      runDir: this.runDir(flags),
      log: (line) => process.stderr.write(`${paint.quiet(`sam: ${line}`)}\n`),
      stopOn: ['SIGINT', 'SIGTERM', 'SIGHUP'],
    });
    const { end, failed } = await supervisor.ended;
    process.exitCode = end?.kind === 'not-started' ? launchCode(end.reason, end.code) : exitCode(end, failed);
  }
}
