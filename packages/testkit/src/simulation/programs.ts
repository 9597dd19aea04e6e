import type {
  NodeId,
  ProcessEnd,
  ProcessGroup,
  ProcessIdentity,
  ProcessListener,
  Processes,
  ProgramToStart,
} from '@coterie/sdk';
import type { SimulatedProcess } from './process.js';
import type { EventQueue } from './event-queue.js';

/** Milliseconds until the daemon hears of what a program does. */
const LATENCY = 0.05;
/** Milliseconds until the daemon notices the end of an adopted program. */
const POLL_INTERVAL_MS = 200;

/** The code of a simulated program. It is called each time the program starts. */
export type Behaviour = (program: SimulatedProgram) => void;

/** The simulated programs that are installed or running on one node. They survive a crash of the daemon. */
export class SimulatedPrograms {
  /** The programs that are running, oldest first. */
  readonly running: SimulatedProgram[] = [];
  private readonly installed = new Map<string, Behaviour>();
  private pids = 1000;

  constructor(
    private readonly schedule: EventQueue,
    private readonly node: NodeId,
  ) {}

  /**
   * Installs a program, which engines can then start with this command line, either directly or through `/bin/sh -c`.
   */
  install(command: string, behaviour: Behaviour): void {
    this.installed.set(command, behaviour);
  }

  uninstall(command: string): void {
    this.installed.delete(command);
  }

  /** Returns the implementation of the `Processes` port for one incarnation of the daemon. */
  of(daemon: SimulatedProcess): Processes {
    const hear = (delay: number, run: () => void) => this.schedule.after(delay, () => daemon.input(run));
    return {
      start: (what, listener) => this.start(what, listener, hear),
      adopt: (identity, listener) => this.adopt(identity, listener, hear),
    };
  }

  private start(what: ProgramToStart, listener: ProcessListener, hear: Hear): ProcessGroup | undefined {
    const [file, flag, script] = what.command;
    const command = file === '/bin/sh' && flag === '-c' ? script! : what.command.join(' ');
    const behaviour = this.installed.get(command);
    if (behaviour === undefined) {
      // An unknown command simulates a keeper that cannot start, because a real shell would start and exit with 127.
      const reason = `ENOENT ${command}`;
      hear(LATENCY, () => listener.ended({ kind: 'not-started', reason, step: 'keeper', code: 'ENOENT' }));
      return undefined;
    }
    const program = new SimulatedProgram(
      ++this.pids,
      `${this.node}:${this.schedule.now}`,
      what,
      command,
      () => {
        this.running.splice(this.running.indexOf(program), 1);
      },
    );
    this.running.push(program);
    program.onEnd = (end) => hear(LATENCY, () => listener.ended(end));
    program.onLine = (text) => hear(LATENCY, () => listener.line?.(text));
    this.schedule.after(LATENCY, () => {
      if (program.alive) behaviour(program);
    });
    return program;
  }

  private adopt(
    { pid, birth }: ProcessIdentity,
    listener: Pick<ProcessListener, 'ended'>,
    hear: Hear,
  ): ProcessGroup | undefined {
    const program = this.running.find((other) => other.pid === pid && other.birth === birth);
    if (program === undefined) return undefined;
    // The channel ended together with the earlier daemon.
    program.onLine = () => undefined;
    program.onEnd = () => hear(POLL_INTERVAL_MS, () => listener.ended({ kind: 'unknown' }));
    return program;
  }
}

type Hear = (delay: number, run: () => void) => void;

/**
 * A running simulated program, together with its process group. Its {@link Behaviour} defines how it reacts to signals
 * and to lines from the daemon.
 */
export class SimulatedProgram implements ProcessGroup {
  alive = true;
  /** Whether the program's child processes keep running after it has ended, until they receive SIGKILL. */
  leavesOthers = false;
  /** The lines that the daemon has sent to the program through their channel. */
  readonly heard: string[] = [];
  /** The signals that the program has received, except SIGKILL. */
  readonly signals: string[] = [];
  onHeard: (line: string) => void = () => undefined;
  /** Called for each signal. By default any signal ends the program. */
  onSignal: (name: string) => void = (name) => this.finish({ kind: 'signal', signal: name });
  /** @internal */
  onEnd: (end: ProcessEnd) => void = () => undefined;
  /** @internal */
  onLine: (line: string) => void = () => undefined;
  private othersLive = false;

  constructor(
    readonly pid: number,
    readonly birth: string,
    readonly what: ProgramToStart,
    readonly command: string,
    private readonly gone: () => void,
  ) {}

  /** Sends a line to the daemon through the channel. */
  tell(line: string): void {
    if (this.alive && this.what.channel) this.onLine(line);
  }

  exit(code: number): void {
    this.finish({ kind: 'exit', code });
  }

  signal(name: string | undefined): boolean {
    if (!this.alive && !this.othersLive) return false;
    if (name === undefined) return true;
    if (name === 'SIGKILL') {
      this.othersLive = this.leavesOthers = false;
      if (this.alive) this.finish({ kind: 'signal', signal: name });
      return true;
    }
    this.signals.push(name);
    if (this.alive) this.onSignal(name);
    return true;
  }

  say(line: string): void {
    if (!this.alive) return;
    this.heard.push(line);
    this.onHeard(line);
  }

  private finish(end: ProcessEnd): void {
    if (!this.alive) return;
    this.alive = false;
    this.othersLive = this.leavesOthers;
    this.gone();
    this.onEnd(end);
  }
}
