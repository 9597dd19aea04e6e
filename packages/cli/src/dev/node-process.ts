import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { makeFolderSync, attempt } from '@coterie/sdk/internal';
import type { Spares } from './spares.js';

const END_WITH_PARENT = new URL('./end-with-parent.js', import.meta.url).href;

/** The program `coteried` of a project, which shares the SDK with its plugins; otherwise that of this command. */
function coteriedOf(project: string): string {
  const own = join(project, 'node_modules/@coterie/core');
  const core = existsSync(own)
    ? own
    : dirname(createRequire(import.meta.url).resolve('@coterie/core/package.json'));
  return join(core, 'bin', 'coteried.js');
}

export interface NodePlace {
  readonly nodeId: number;
  /** One for each link. */
  readonly ports: readonly number[];
  readonly cwd: string;
  readonly runDir: string;
  readonly stateDir: string;
  readonly log: string;
}

/** The daemon of one node in a development cluster. It can be killed and started again. */
export class NodeProcess {
  private child: ChildProcess | undefined;
  private ended: Promise<void> = Promise.resolve();
  private ownPlugins: readonly string[] = [];

  /** @param onDeath called when the daemon ends by itself */
  constructor(
    readonly place: NodePlace,
    private readonly project: string,
    private readonly configuration: string,
    private readonly spares: Spares,
    private readonly onDeath: (node: NodeProcess, how: string) => void,
  ) {}

  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** @param ownPlugins the entries of Coterie's own plugins. Default: as in the last start. */
  start(ownPlugins = this.ownPlugins): void {
    this.ownPlugins = ownPlugins;
    const { nodeId, cwd, runDir, stateDir, log } = this.place;
    makeFolderSync(runDir, 0o700);
    makeFolderSync(stateDir, 0o700);
    const options = ['-f', '-c', this.configuration, '--node', `${nodeId}`];
    options.push('--run-dir', runDir, '--state-dir', stateDir);
    // In a folder without a project, the daemon runs the plugins that are installed with it.
    if (existsSync(join(this.project, 'package.json'))) options.push('--project', this.project);
    const program = coteriedOf(this.project);
    const main = attempt(() => realpathSync(join(dirname(program), '../dist/bundle/adapters/daemon.js')));
    const child = this.spares.start(`node ${nodeId}`, {
      flags: ['--enable-source-maps', '--import', END_WITH_PARENT],
      program,
      args: options,
      cwd,
      // The daemon ends with its standard input. It is detached so that Ctrl-C does not reach it before `leave` does.
      stdio: ['pipe', 'log', 'log'],
      log,
      detached: true,
      modules: main === undefined ? [] : [main, ...ownPlugins],
      isDaemon: true,
    });
    child.stdin?.on('error', () => undefined);
    this.child = child;
    this.ended = new Promise((resolve) => {
      const end = (how: string): void => {
        resolve();
        if (this.child !== child) return;
        this.child = undefined;
        this.onDeath(this, how);
      };
      child.once('error', (error) => end(error.message));
      child.once('exit', (code, signal) => end(signal ? `signal ${signal}` : `exit code ${code}`));
    });
  }

  /** Ends the daemon as a power failure would. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.ended;
  }

  /** Asks the daemon to leave the ring, and kills it if it still runs after `timeout` milliseconds. */
  async leave(timeout: number): Promise<void> {
    const child = this.signal('SIGTERM');
    const timer = setTimeout(() => child?.kill('SIGKILL'), timeout);
    await this.ended;
    clearTimeout(timer);
  }

  /** The end of the daemon's log. */
  lastLogLines(lines: number): string[] {
    const log = attempt(() => readFileSync(this.place.log, 'utf8'));
    // The frames of a stack would hide its message.
    const all = log?.trimEnd().split('\n') ?? [];
    return all.filter((line) => !/^\s+at /.test(line)).slice(-lines);
  }

  /** Sends a signal that ends the daemon, so that `onDeath` is not called. */
  private signal(signal: NodeJS.Signals): ChildProcess | undefined {
    const child = this.child;
    this.child = undefined;
    child?.kill(signal);
    return child;
  }
}
