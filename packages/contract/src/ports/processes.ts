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
   * both directions. The program's standard input is always empty, and its output goes where the daemon's goes.
   */
  readonly channel: boolean;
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
  /** The program never ran. `reason` comes from the operating system. */
  | { readonly kind: 'not-started'; readonly reason: string }
  /** The daemon did not start the process itself, so it cannot know. */
  | { readonly kind: 'unknown' };

/** Identifies a process. The pid alone does not, because the system reuses it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time, as the operating system reports it. Empty if it does not. */
  readonly birth: string;
}

export interface ProcessListener {
  /**
   * Called when the group's leader has ended; other processes of the group may still run. Called once, and only after
   * {@link Processes.start} has returned.
   */
  ended(end: ProcessEnd): void;
  /** Called for each line that the program sends through the channel. `text` has no line break. */
  line?(text: string): void;
}

/** A process group. It exists until its last process has ended. */
export interface ProcessGroup extends ProcessIdentity {
  /**
   * Sends a signal such as `SIGTERM` to every process of the group. `undefined` sends none and only checks. Returns
   * false if the group has no process left.
   * @throws TypeError if this system has no such signal
   */
  signal(name: string | undefined): boolean;
  /** Sends a line through the channel. Does nothing if there is no channel. */
  say(line: string): void;
}

/** Starts programs for engines. The programs outlive the daemon, unless the engine ends them. */
export interface Processes {
  /** Starts a program. Returns undefined if that fails, and `listener.ended` gets the reason. */
  start(program: ProgramToStart, listener: ProcessListener): ProcessGroup | undefined;
  /**
   * Finds the group of a leader that an earlier run of the daemon started. Returns undefined if that process has ended.
   */
  adopt(identity: ProcessIdentity, listener: Pick<ProcessListener, 'ended'>): ProcessGroup | undefined;
}
export const Processes = token<Processes>('Processes');
