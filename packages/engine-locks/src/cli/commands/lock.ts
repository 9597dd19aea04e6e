import { constants } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { Args, DaemonCommand, Flags, divideAtDashes, launchCode, paint } from '@coterie/cli-kit';
import { CoterieError, type ProcessEnd, type ProcessGroup } from '@coterie/sdk';
import { SystemProcesses } from '@coterie/sdk/client';
import { LocksClient, type Lock as HeldLock } from '../../client/index.js';
import { PROGRAM_GRACE_MS, STOP_GRACE_MS } from '../../timing.js';

/** The exit code if the program did not get the lock: EX_TEMPFAIL of sysexits.h. */
const NOT_LOCKED = 75;
/** Milliseconds between two looks at the processes that are left. */
const POLL_INTERVAL_MS = 50;

export default class Lock extends DaemonCommand {
  static override summary = 'Run a program while holding a cluster-wide lock';
  static override description = `The program runs on only one node at a time. With --shared, it can run at the same time as other programs that share the lock. The environment variable COTERIE_LOCK_FENCE contains the lock's fencing token. If the daemon stops, the program and all processes that it has started receive SIGTERM, followed by SIGKILL ${STOP_GRACE_MS / 1000} seconds later, and the daemon waits for their end. If this node is partitioned from the cluster, or its daemon dies or hangs, SIGKILL follows after at most ${PROGRAM_GRACE_MS} ms, before another node can acquire the lock. If this command is killed, they receive SIGKILL before the lock is released. The command exits with the program's exit code, with ${NOT_LOCKED} if it did not acquire the lock, with 127 if the program does not exist, or with 126 if it cannot be run.`;
  static override usage = 'lock NAME [FLAGS] -- PROGRAM [ARGUMENTS]';
  static override examples = [
    '<%= config.bin %> lock invoices -- ./print.sh',
    '<%= config.bin %> lock backup --if-available -- ./backup.sh /var/lib',
  ];
  static override strict = false;
  static override args = { name: Args.string({ description: 'Name of the lock', required: true }) };
  static override flags = {
    shared: Flags.boolean({ summary: 'Share the lock with others that use this flag' }),
    'if-available': Flags.boolean({
      summary: 'Do not wait: run the program only if the lock is free',
      exclusive: ['wait'],
    }),
    wait: Flags.integer({
      summary: 'Timeout for acquiring the lock; default: none',
      min: 1,
      helpValue: 'SECONDS',
    }),
    'worker-delay': Flags.integer({
      summary:
        'Time that the program is given to stop its worker processes after SIGTERM, SIGINT or SIGQUIT, before they also receive that signal. By default, there is no limit. SIGHUP is passed on to the workers only if this time is 0',
      min: 0,
      helpValue: 'SECONDS',
    }),
  };

  async run(): Promise<void> {
    const line = divideAtDashes(this.argv);
    const { args, argv, flags } = await this.parse(Lock, line.own);
    const [file, ...rest] = [...(argv as string[]).slice(1), ...line.program];
    if (file === undefined)
      throw new CoterieError('COTERIE_E_USAGE', 'missing program; usage: lock NAME -- PROGRAM');
    const runDir = this.runDir(flags);
    await using locks = await LocksClient.connect({ runDir });
    locks.runsProgram = true;
    const lock = await this.acquire(locks, args.name, flags);
    const workerDelay = (flags['worker-delay'] ?? Infinity) * 1000;
    const end = await runWith(lock, locks.descriptor, [file, ...rest], runDir, workerDelay);
    if (end.kind === 'not-started') {
      process.exitCode = launchCode(end.reason, end.code);
      throw new CoterieError('COTERIE_E_USAGE', `cannot run ${file}: ${end.reason}`);
    }
    process.exitCode = codeOf(end);
  }

  private async acquire(
    locks: LocksClient,
    name: string,
    flags: { readonly shared: boolean; readonly 'if-available': boolean; readonly wait?: number | undefined },
  ): Promise<HeldLock> {
    const { wait, shared, 'if-available': ifAvailable } = flags;
    const patience = wait === undefined ? undefined : AbortSignal.timeout(wait * 1000);
    const options = { mode: shared ? 'shared' : 'exclusive', ifAvailable } as const;
    try {
      const lock = await locks.acquire(name, { ...options, ...(patience && { signal: patience }) });
      if (lock !== undefined) return lock;
    } catch (error) {
      if (!patience?.aborted) throw error;
    }
    process.exitCode = NOT_LOCKED;
    const waited = wait === undefined ? '' : `; waited ${wait} s`;
    throw new CoterieError('COTERIE_E_LOCK_TAKEN', `another program holds lock ${name}${waited}`);
  }
}

/**
 * Runs a program, and ends it with all its processes if the lock is lost.
 * @param descriptor the connection to the daemon. The keeper shares it, so if this process dies, the daemon releases the
 * lock only after the program's end.
 */
async function runWith(
  lock: HeldLock,
  descriptor: number | undefined,
  command: [string, ...string[]],
  runDir: string,
  workerDelay: number,
): Promise<ProcessEnd> {
  const environment = {
    ...(process.env as Record<string, string>),
    COTERIE_RUN_DIR: runDir,
    COTERIE_LOCK_FENCE: `${lock.fence}`,
  };
  let group: ProcessGroup | undefined;
  const ended = new Promise<ProcessEnd>((resolve) => {
    const processes = new SystemProcesses({ input: 'shared' });
    const keeper = { descriptor, lease: { duration: Infinity, signal: 'SIGKILL', grace: 0 } };
    group = processes.start({ command, environment, channel: false, keeper }, { ended: resolve });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const)
    process.on(signal, () => group?.signal(signal, workerDelay));
  // SIGHUP may be a reload, which the workers have to survive.
  process.on('SIGHUP', () => group?.signal('SIGHUP', workerDelay === 0 ? 0 : Infinity));
  let cleared: Promise<void> | undefined;
  const lost = () => {
    process.stderr.write(`${paint.quiet((lock.signal.reason as Error).message)}\n`);
    cleared = group && clear(group, lock);
  };
  if (lock.signal.aborted) lost();
  else lock.signal.addEventListener('abort', lost, { once: true });
  const end = await ended;
  lock.signal.removeEventListener('abort', lost);
  if (cleared === undefined) group?.release?.();
  await cleared;
  return end;
}

/** Ends all processes of the group. The lock's deadline moves forward if the daemon dies while it stops. */
async function clear(group: ProcessGroup, lock: HeldLock): Promise<void> {
  group.signal('SIGTERM');
  while (group.signal(undefined)) {
    if (performance.now() > lock.deadline) return void group.signal('SIGKILL');
    await setTimeout(POLL_INTERVAL_MS);
  }
}

function codeOf(end: ProcessEnd): number {
  if (end.kind === 'exit') return end.code;
  return end.kind === 'signal' ? 128 + (constants.signals[end.signal as NodeJS.Signals] ?? 0) : 1;
}
