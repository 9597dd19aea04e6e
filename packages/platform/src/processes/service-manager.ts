import { spawn, type ChildProcess } from 'node:child_process';
import type { Logger } from '@coterie/contract';

/** Reports the state of the daemon to the program that supervises it. */
export interface ServiceManager {
  /** The daemon is ready. If the supervisor wants that, it hears from now on that the event loop turns. */
  ready(): void;
  stopping(): void;
}

/**
 * Uses systemd's notification protocol. Without NOTIFY_SOCKET in the environment there is nothing to report. The
 * messages come from other processes of the unit, so it needs `NotifyAccess=all`.
 */
export function systemdNotifier(environment: NodeJS.ProcessEnv, log: Logger): ServiceManager {
  if (!environment['NOTIFY_SOCKET']) return { ready: () => undefined, stopping: () => undefined };
  const messenger = new Messenger(environment, log);
  return {
    ready: () => {
      messenger.send('READY=1');
      const timeout = watchdog(environment);
      // It continues while the daemon stops: that may take longer than systemd's watchdog timeout.
      if (timeout !== undefined) setInterval(() => messenger.send('WATCHDOG=1'), timeout / 2).unref();
    },
    stopping: () => messenger.send('STOPPING=1'),
  };
}

/**
 * Returns the milliseconds without a message after which systemd restarts this process (`WatchdogSec=`), or undefined
 * without a watchdog.
 */
function watchdog({ WATCHDOG_USEC, WATCHDOG_PID }: NodeJS.ProcessEnv): number | undefined {
  const isMeant = WATCHDOG_PID === undefined || Number(WATCHDOG_PID) === process.pid;
  return isMeant && Number(WATCHDOG_USEC) > 0 ? Number(WATCHDOG_USEC) / 1000 : undefined;
}

/**
 * Runs `systemd-notify` for each message, because Node cannot open the socket for them. To start a program, this
 * process would stand still while the system copies its page tables: 9 ms with 150 MiB of memory. So `xargs`, which is
 * small and waits for further messages, starts it.
 */
class Messenger {
  private program: ChildProcess | undefined;

  constructor(
    private readonly environment: NodeJS.ProcessEnv,
    private readonly log: Logger,
  ) {}

  send(message: string): void {
    this.program ??= this.start();
    this.program.stdin?.write(`${message}\n`);
  }

  private start(): ChildProcess {
    // These are assignments because systemd before 253 does not know the option --stopping.
    const program = spawn('xargs', ['-I', '{}', 'systemd-notify', '{}'], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: this.environment,
      // An interrupt from the terminal is for the daemon, which has a last message.
      detached: true,
    });
    program.on('error', (error) => this.log.warn(`cannot report to systemd: ${error.message}`));
    program.on('exit', () => (this.program = undefined));
    program.stdin.on('error', () => undefined);
    program.unref();
    (program.stdin as { unref?: () => void }).unref?.();
    return program;
  }
}
