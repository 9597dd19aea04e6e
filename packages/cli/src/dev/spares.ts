import { spawn, type ChildProcess, type IOType } from 'node:child_process';
import { closeSync, openSync, realpathSync, statSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { attempt } from '@coterie/sdk/internal';
import { SPARE_VARIABLE, stampOf, type SpareOrder, type Stamps } from './spare-protocol.js';

const WAIT_AS_SPARE = new URL('./wait-as-spare.js', import.meta.url).href;

/** A run of Node.js. */
export interface NodeCommand {
  readonly flags?: readonly string[];
  readonly program: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** `log` stands for the file {@link log}, to which the process appends. */
  readonly stdio: readonly (IOType | 'ipc' | 'log')[];
  readonly log?: string;
  readonly detached?: boolean;
  /** The files of Coterie's own modules that the program will import, apart from the SDK. */
  readonly modules: readonly string[];
  /** Whether the program is a daemon, which keeps a record of the modules that it loads. */
  readonly isDaemon?: boolean;
}

interface Spare {
  readonly key: string | undefined;
  readonly child: ChildProcess;
  readonly channel: Duplex;
  /** What the process has sent so far. The report is complete when it ends with a newline. */
  report: string;
}

/**
 * Starts the processes that each save needs. Most of their time goes into starting Node.js and loading Coterie, so
 * while the author edits, a spare process does that for each of them, and then waits before its program begins. A spare
 * has loaded nothing of the project, and is used only if the command and all files that it has loaded are unchanged.
 */
export class Spares {
  /** The last command of each role. */
  private readonly commands = new Map<string, NodeCommand>();
  private readonly spares = new Map<string, Spare>();

  /** @param role a name that is the same after each save */
  start(role: string, command: NodeCommand): ChildProcess {
    this.commands.set(role, command);
    const spare = this.spares.get(role);
    this.spares.delete(role);
    if (spare === undefined || !fits(spare, command)) {
      spare?.child.kill('SIGKILL');
      return run(command);
    }
    spare.channel.end('go');
    return spare.child;
  }

  /** Starts a spare for each role that lacks one. */
  prepare(): void {
    // These options may preload code of the project, or open a port for a debugger.
    if (process.env['NODE_OPTIONS']) return;
    for (const [role, command] of this.commands) {
      const spare = this.spares.has(role) ? undefined : attempt(() => startSpare(command));
      if (spare !== undefined) this.spares.set(role, spare);
    }
  }

  /** Ends the spares. Later commands start afresh. */
  async close(): Promise<void> {
    const children = Array.from(this.spares.values(), ({ child }) => child).filter(isRunning);
    this.spares.clear();
    this.commands.clear();
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(children.map((child) => new Promise((resolve) => child.once('exit', resolve))));
  }
}

function startSpare(command: NodeCommand): Spare {
  const { flags = [], stdio, program, cwd, modules, isDaemon = false } = command;
  const order: SpareOrder = { channel: stdio.length, program: realpathSync(program), cwd, modules, isDaemon };
  const child = run(
    { ...command, flags: ['--import', WAIT_AS_SPARE, ...flags], stdio: [...stdio, 'pipe'] },
    { ...process.env, [SPARE_VARIABLE]: JSON.stringify(order) },
  );
  // A spare that fails is simply not used.
  child.on('error', () => undefined);
  const spare = { key: keyOf(command), child, channel: child.stdio[order.channel] as Duplex, report: '' };
  spare.channel.setEncoding('utf8').on('data', (text: string) => (spare.report += text));
  spare.channel.on('error', () => undefined);
  return spare;
}

function fits({ key, child, report }: Spare, command: NodeCommand): boolean {
  if (!isRunning(child) || !report.endsWith('\n') || key === undefined || key !== keyOf(command))
    return false;
  return (JSON.parse(report) as Stamps).every(([path, stamp]) => stampOf(path) === stamp);
}

/** A process has resolved the links to its program, and has opened its log, before it waits. */
function keyOf(command: NodeCommand): string | undefined {
  const { program, log } = command;
  return attempt(() => JSON.stringify([command, realpathSync(program), log && statSync(log).ino]));
}

function isRunning({ pid, exitCode, signalCode }: ChildProcess): boolean {
  return pid !== undefined && exitCode === null && signalCode === null;
}

function run(
  { flags = [], program, args, cwd, stdio, log, detached = false }: NodeCommand,
  env = process.env,
): ChildProcess {
  const out = log === undefined ? undefined : openSync(log, 'a', 0o600);
  try {
    const options = { cwd, env, detached, stdio: stdio.map((each) => (each === 'log' ? out : each)) };
    return spawn(process.execPath, [...flags, program, ...args], options);
  } finally {
    if (out !== undefined) closeSync(out);
  }
}
