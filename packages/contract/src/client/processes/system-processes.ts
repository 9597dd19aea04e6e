import { spawn, type ChildProcess } from 'node:child_process';
import type {
  ProcessGroup,
  ProcessIdentity,
  ProcessListener,
  Processes,
  ProgramToStart,
} from '../../ports/processes.js';
import { KeptGroup } from './kept-group.js';
import { findKeeper, keeperEnvironment } from './keeper.js';
import { LineBudget, OutputPacer } from './output-pacer.js';
import { PlainGroup } from './plain-group.js';

export interface SystemProcessesOptions {
  /** The standard input of the started programs. It is either empty or shared with this process. */
  readonly input: 'empty' | 'shared';
  /**
   * Looks up a user's uid and primary group, as well as the name and home folder that the option `login` needs. Returns
   * undefined if there is no such user.
   */
  account?(
    user: string,
  ):
    | { readonly uid: number; readonly gid: number; readonly name?: string; readonly home?: string }
    | undefined;
}

/** Starts processes on this machine, and finds processes that are already running. */
export class SystemProcesses implements Processes {
  private readonly budget = new LineBudget();

  constructor(private readonly options: SystemProcessesOptions) {}

  keeperProblem(): string | undefined {
    return findKeeper().problem;
  }

  start(program: ProgramToStart, listener: ProcessListener): ProcessGroup | undefined {
    const path = program.keeper && findKeeper().path;
    // The address of the abstract socket is random, so that nobody can have bound it in advance.
    const keeper = path === undefined ? undefined : { path, address: crypto.randomUUID() };
    const refuse = ({ message: reason, code, syscall }: NodeJS.ErrnoException): void => {
      const step = syscall === 'setuid' ? syscall : keeper === undefined ? 'spawn' : 'keeper';
      listener.ended({ kind: 'not-started', reason, step, code });
    };
    let child: ChildProcess;
    try {
      child = this.spawn(program, keeper);
    } catch (error) {
      setImmediate(refuse, error as Error);
      return undefined;
    }
    if (child.pid === undefined) {
      child.once('error', refuse);
      return undefined;
    }
    child.on('error', () => undefined);
    return keeper === undefined
      ? PlainGroup.of(child, program, listener)
      : KeptGroup.of(child, keeper.address, program, listener, new OutputPacer(this.budget));
  }

  adopt(identity: ProcessIdentity, listener: Omit<ProcessListener, 'line'>): ProcessGroup | undefined {
    return (
      KeptGroup.adopt(identity, listener, new OutputPacer(this.budget)) ??
      PlainGroup.adopt(identity, listener)
    );
  }

  private spawn(
    program: ProgramToStart,
    keeper: { path: string; address: string } | undefined,
  ): ChildProcess {
    const { command, channel, directory, login } = program;
    const user = program.user ?? (login ? `${process.geteuid?.()}` : undefined);
    const account = user === undefined ? undefined : this.options.account?.(user);
    if (user !== undefined && account === undefined)
      throw Object.assign(new Error(`there is no user ${user}`), { syscall: 'setuid' });
    const env = {
      ...(login && { HOME: account?.home, USER: account?.name, LOGNAME: account?.name }),
      ...program.environment,
    };
    const input = this.options.input === 'shared' ? 'inherit' : 'ignore';
    const stdio = [input, 'inherit', 'inherit', channel ? 'pipe' : 'ignore'] as const;
    // `detached` gives the child a session, and so a process group, of its own.
    if (keeper === undefined) {
      const [file, ...args] = command;
      return spawn(file, args, {
        detached: true,
        env,
        cwd: directory,
        uid: account?.uid,
        gid: account?.gid,
        stdio: [...stdio],
      });
    }
    return spawn(keeper.path, {
      argv0: 'coterie-keeper',
      detached: true,
      env: keeperEnvironment(program, env, account, keeper.address),
      stdio: [...stdio, 'pipe', program.keeper?.descriptor ?? 'ignore'],
    });
  }
}
