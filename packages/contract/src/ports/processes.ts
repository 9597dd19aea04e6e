import { token } from './token.js';

/** A program to start. It leads a process group of its own. */
export interface ProgramToStart {
  /**
   * The program and its arguments. The program is a path, or a name to find in the PATH of {@link environment}. No
   * shell is involved.
   */
  readonly command: readonly [string, ...string[]];
  /** The name or uid of the user to run the program as. Default: the daemon's user. */
  readonly user?: string | undefined;
  /** The whole environment of the program. */
  readonly environment: Readonly<Record<string, string>>;
  /**
   * Whether the program gets a channel: a stream socket at file descriptor {@link CHANNEL_FD}, for lines of text in
   * both directions. The program's standard input is always empty.
   */
  readonly channel: boolean;
  /** The working directory. Default: that of the daemon. */
  readonly directory?: string | undefined;
  /** Whether the program gets its user's HOME, USER and LOGNAME, and under a keeper the supplementary groups. */
  readonly login?: boolean | undefined;
  /**
   * Runs the program under a keeper: a small parent process from which no descendant escapes. Where there is a
   * {@link Processes.keeperProblem}, only `lease` and `descriptor` apply, and only to the process group.
   */
  readonly keeper?: KeeperOptions | undefined;
}

export interface KeeperOptions {
  /** Whether a process in another session becomes the leader if the leader exits with 0, as with a forking daemon. */
  readonly followsDaemon?: boolean;
  /** Whether the output goes to {@link ProcessListener.output}. By default it goes where the daemon's goes. */
  readonly capturesOutput?: boolean;
  /** The first lease. Without one, the program outlives this process. */
  readonly lease?: ProcessLease | undefined;
  /** A file descriptor of this process that stays open until the program has ended, such as that of a lock. */
  readonly descriptor?: number | undefined;
}

/** A program with a lease is ended when the lease expires, or when the process that has granted it dies. */
export interface ProcessLease {
  /** Milliseconds from now, or Infinity. */
  readonly duration: number;
  /** The signal that asks the program to end. */
  readonly signal: string;
  /** Milliseconds from that signal to SIGKILL. */
  readonly grace: number;
  /** Omits the signal after the death of this process, because the program ends itself when its channel closes. */
  readonly watchesChannel?: boolean;
}

/** Descriptor of the channel in the started program. */
export const CHANNEL_FD = 3;
/**
 * The maximum length of a line, and of the text that the program leaves unread, in UTF-16 code units. Beyond it the
 * channel is closed.
 */
export const CHANNEL_LIMIT = 2 * 1024 * 1024;

/** How a program has ended. */
export type ProcessEnd =
  | { readonly kind: 'exit'; readonly code: number }
  | { readonly kind: 'signal'; readonly signal: string }
  /** The program never ran. `reason` comes from the operating system. Releases up to 0.1.7 give only that. */
  | {
      readonly kind: 'not-started';
      readonly reason: string;
      /** What has failed: the start of the keeper, the change of the user or of the directory, or the program's start. */
      readonly step?: 'keeper' | 'setuid' | 'chdir' | 'spawn';
      /** The system's error, such as `ENOENT`. */
      readonly code?: string | undefined;
    }
  /** The daemon did not start the process itself, so it cannot know. */
  | { readonly kind: 'unknown' };

/** Identifies a process. The pid alone does not, because the system reuses it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time, as the operating system reports it. Empty if it does not. */
  readonly birth: string;
  /** Identifies the keeper, if there is one. Store it for {@link Processes.adopt}. */
  readonly keeper?: string | undefined;
}

export interface ProcessListener {
  /**
   * Called when the group's leader has ended; other processes of the group may still run. Called once, and only after
   * {@link Processes.start} has returned.
   */
  ended(end: ProcessEnd): void;
  /** Called for each line that the program sends through the channel. `text` has no line break. */
  line?(text: string): void;
  /** Under a keeper: called when the group's `pid`, which is 0 at first, is known or has changed. */
  identified?(): void;
  /** Under a keeper: called when the last of the processes that have outlived the leader has ended. */
  emptied?(): void;
  /**
   * Called with the captured lines of standard output and standard error, within a rate limit.
   * @param dropped the number of bytes before these lines that have exceeded the limit
   */
  output?(lines: readonly string[], dropped: number): void;
}

/** A process group, or under a keeper all processes of a program. It exists until its last process has ended. */
export interface ProcessGroup extends ProcessIdentity {
  /**
   * Sends a signal such as `SIGTERM` to every process of the group. `undefined` sends none and only checks. Returns
   * false if the group has no process left.
   * @param workerDelay under a keeper, lets the program end its own workers: a child in a process group of its own gets
   * the signal only when its ancestors have ended, or after so many milliseconds. Default 0. A job of a shell that
   * traps the signal gets it at once. SIGHUP with Infinity is a reload, which only a running leader's group gets.
   * @throws TypeError if this system has no such signal
   */
  signal(name: string | undefined, workerDelay?: number): boolean;
  /** Sends a line through the channel. Does nothing if there is no channel. */
  say(line: string): void;
  /** Replaces the lease, unless it has expired. `undefined` lets the program run without one. */
  lease?(lease: ProcessLease | undefined): void;
  /** Ends the keeper and the lease after the leader's end. The remaining processes continue. */
  release?(): void;
}

/** Starts programs for engines. The programs outlive the daemon, unless the engine ends them. */
export interface Processes {
  /** Says why keepers do not work on this system. Undefined if they do. */
  keeperProblem?(): string | undefined;
  /** Starts a program. Returns undefined if that fails, and `listener.ended` gets the reason. */
  start(program: ProgramToStart, listener: ProcessListener): ProcessGroup | undefined;
  /**
   * Finds the group of a leader that an earlier run of the daemon started. Returns undefined if that process has ended.
   */
  adopt(identity: ProcessIdentity, listener: Omit<ProcessListener, 'line'>): ProcessGroup | undefined;
}
export const Processes = token<Processes>('Processes');
