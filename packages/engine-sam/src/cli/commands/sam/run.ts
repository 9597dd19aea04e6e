import { constants } from 'node:os';
import { DaemonCommand, Flags, divideAtDashes, launchCode, paint } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { defaultTerms, exitCode, supervise, type ProgramTerms } from '../../../client/index.js';

const milliseconds = (summary: string, fallback: number, min = 0) =>
  Flags.integer({ summary, default: fallback, min, helpValue: 'MS' });

export default class SamRun extends DaemonCommand {
  static override summary = 'Run a program, and restart it when it fails';
  static override description =
    'A program fails if it exits with an exit code other than 0 or, with --health pipe, if it writes nothing to descriptor 3 for too long. Exit code: that of the last run; 127 if the program does not exist, 126 if it cannot run. Ctrl-C ends the program and all processes that it has started.';
  static override usage = 'sam run [FLAGS] -- PROGRAM [ARGUMENTS]';
  static override examples = ['<%= config.bin %> sam run --requires-quorum -- /usr/bin/myserver --port 80'];
  static override strict = false;
  static override flags = {
    name: Flags.string({ summary: 'Name of the program in "coterie sam list"; default: that of its file' }),
    policy: Flags.option({ options: ['restart', 'quit', 'always'] as const, default: 'restart' as const })({
      summary: 'What to do after a failure; always also restarts after the exit code 0',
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
    'kill-timeout': milliseconds('Grace period between that signal and SIGKILL', defaultTerms.killTimeout),
    'worker-delay': Flags.integer({
      summary: 'Time before workers get that signal too; default: 80 % of the grace period',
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
