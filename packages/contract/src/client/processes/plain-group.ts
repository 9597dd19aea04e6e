import type { ChildProcess } from 'node:child_process';
import type { Duplex } from 'node:stream';
import {
  CHANNEL_FD,
  type ProcessEnd,
  type ProcessGroup,
  type ProcessIdentity,
  type ProcessLease,
  type ProcessListener,
  type ProgramToStart,
} from '../../ports/processes.js';
import { birthOf, groupOf, isAlive } from './identity.js';
import { LineChannel } from './line-channel.js';
import { ShellGuard } from './shell-guard.js';

/** Milliseconds between checks of a process that this daemon did not start: the system does not report its end. */
const POLL_INTERVAL_MS = 200;

/** A process group without a keeper. */
export class PlainGroup implements ProcessGroup {
  private guard: ShellGuard | undefined;

  private constructor(
    readonly pid: number,
    readonly birth: string,
    private readonly group: number,
    private readonly channel?: LineChannel,
    private readonly descriptor?: number,
  ) {}

  static of(child: ChildProcess, program: ProgramToStart, listener: ProcessListener): PlainGroup {
    const channel = program.channel
      ? new LineChannel(child.stdio[CHANNEL_FD] as Duplex, listener)
      : undefined;
    const pid = child.pid!;
    const group = new PlainGroup(pid, birthOf(pid) ?? '', pid, channel, program.keeper?.descriptor);
    group.lease(program.keeper?.lease);
    child.once('exit', (code, signal) => {
      const end: ProcessEnd =
        signal === null ? { kind: 'exit', code: code ?? 0 } : { kind: 'signal', signal };
      group.signal(undefined);
      if (channel === undefined) listener.ended(end);
      else channel.afterLastWords(() => listener.ended(end));
    });
    return group;
  }

  /** Returns undefined if the process has ended. */
  static adopt(
    { pid, birth }: ProcessIdentity,
    listener: Pick<ProcessListener, 'ended'>,
  ): PlainGroup | undefined {
    if (!isAlive({ pid, birth })) return undefined;
    const look = setInterval(() => {
      if (isAlive({ pid, birth })) return;
      clearInterval(look);
      listener.ended({ kind: 'unknown' });
    }, POLL_INTERVAL_MS);
    look.unref();
    return new PlainGroup(pid, birth, groupOf(pid));
  }

  signal(name: string | undefined): boolean {
    const exists = signalGroup(this.group, name);
    // The system may reuse the id of the group from now on.
    if (!exists || name === 'SIGKILL') this.release();
    return exists;
  }

  say(line: string): void {
    this.channel?.say(line);
  }

  lease(lease: ProcessLease | undefined): void {
    if (lease === undefined) this.release();
    else (this.guard ??= new ShellGuard(this.group, this.descriptor)).renew(lease);
  }

  release(): void {
    this.guard?.dismiss();
    this.guard = undefined;
  }
}

function signalGroup(group: number, name: string | undefined): boolean {
  try {
    process.kill(-group, name ?? 0);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ESRCH') return false;
    // The remaining processes run as another user.
    if (code === 'EPERM') return true;
    throw error;
  }
}
