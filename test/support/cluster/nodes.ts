import { execFile, type ChildProcess } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { killSilently, launch, untilNone } from '../index.js';
import type { Network } from './network.js';
import { hasEnded, threadStates } from './thread-states.js';
import { TrafficClient } from './traffic-client.js';

/** Milliseconds to wait for the process of a daemon. */
const START_PATIENCE = 20_000;
/** Milliseconds that a daemon may take to leave the ring and end. */
const LEAVE_PATIENCE = 5000;
/** Milliseconds that a program may run. */
const RUN_PATIENCE = 30_000;
const GROUP = 'interop';

export const coteried = join(
  dirname(createRequire(import.meta.url).resolve('@coterie/core/package.json')),
  'bin',
  'coteried.js',
);

export interface NodePlace {
  readonly id: number;
  readonly hosts: Network;
  /** The folder with all files of this node. */
  readonly folder: string;
  /** The corosync.conf without the settings for a single node. */
  readonly configuration: string;
  /** See {@link ClusterPlan}. */
  readonly slowness: number;
  /** Folders in `folder` that replace these folders of the machine for this node. */
  readonly own: Readonly<Record<string, string>>;
  /** The command that runs Node.js for coteried. */
  readonly node: readonly string[];
  /** The project whose package.json names the plugins of coteried. */
  readonly project: string;
  /** The URL of a module with a CpgClient for the traffic client. The default is that of engine-cpg. */
  readonly cpg: string | undefined;
}

/** The result of a program that ran with a daemon. */
export interface Outcome {
  readonly code: number;
  readonly output: string;
}

/**
 * A daemon on its host with a traffic client. Both start and end together, but the client also runs while the daemon is
 * paused.
 */
export abstract class ClusterNode {
  abstract readonly kind: 'corosync' | 'coteried';
  /** The traffic clients of all starts of this daemon. The last one belongs to the running daemon. */
  readonly clients: TrafficClient[] = [];
  /** How the daemon ended, if it ended by itself. */
  crash: string | undefined;
  private child: ChildProcess | undefined;
  private ended: Promise<void> = Promise.resolve();

  constructor(protected readonly place: NodePlace) {
    for (const name of ['run', 'shm', 'state', ...Object.keys(place.own)])
      mkdirSync(join(place.folder, name), { recursive: true });
    // These are the rights of /dev/shm, where programs of other users create their buffers.
    chmodSync(join(place.folder, 'shm'), 0o1777);
  }

  get id(): number {
    return this.place.id;
  }

  get running(): boolean {
    return this.child !== undefined;
  }

  get client(): TrafficClient {
    return this.clients.at(-1)!;
  }

  /** The process id of the running daemon. */
  get pid(): number {
    return this.child!.pid!;
  }

  /** The folder of coteried's socket. */
  get runDir(): string {
    return join(this.place.folder, 'run');
  }

  get logFile(): string {
    return join(this.place.folder, 'log');
  }

  /** Starts the daemon and its client, which connects as soon as it can. */
  async start(): Promise<void> {
    // If the old client never reached its daemon, it would connect to the new one.
    this.clients.at(-1)?.kill();
    const { hosts, id } = this.place;
    const child = launch(hosts.on(id, ...this.daemon()), { log: this.logFile, cwd: this.place.folder });
    this.child = child;
    this.ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        if (this.child === child) {
          this.crash = `node ${id} (${this.kind}) ended by itself: ${signal ?? `exit code ${code}`}`;
          this.child = undefined;
        }
        resolve();
      });
    });
    await this.settled(child.pid!);
    this.startClient();
  }

  /** Starts another client of the running daemon, which {@link client} then returns. */
  startClient(): void {
    this.clients.push(new TrafficClient(this.id, this.beside(...this.traffic(GROUP))));
  }

  /** Returns the command that runs `command` so that it reaches the running daemon. */
  beside(...command: string[]): [string, ...string[]] {
    return this.place.hosts.beside(this.pid, ...command);
  }

  /** Runs a program with the daemon, and waits for its end. */
  run(...command: string[]): Promise<Outcome> {
    const [file, ...args] = this.beside(...command);
    return new Promise((resolve) => {
      execFile(file, args, { timeout: RUN_PATIENCE }, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : -1;
        resolve({ code, output: stdout + stderr });
      });
    });
  }

  /** Ends the daemon, which first leaves the ring. */
  async stop(): Promise<void> {
    const child = this.end('SIGTERM');
    const patience = LEAVE_PATIENCE * this.place.slowness;
    const timer = setTimeout(() => {
      // Timers run before I/O: if this process was held up, the daemon may have ended long ago.
      if (child === undefined || hasEnded(child.pid!)) return;
      const threads = threadStates(child.pid!);
      this.crash = `node ${this.id} (${this.kind}) had not ended ${patience} ms after SIGTERM: its threads are ${threads}`;
      child.kill('SIGKILL');
    }, patience);
    await this.ended;
    clearTimeout(timer);
  }

  /** Kills the daemon without a goodbye, as the death of its machine would. */
  die(): Promise<void> {
    if (this.running) killSilently(this.pid);
    return this.kill();
  }

  /** Kills the daemon. The companion of a coteried says goodbye for it. */
  async kill(): Promise<void> {
    this.end('SIGKILL');
    await this.ended;
  }

  pause(): void {
    this.child?.kill('SIGSTOP');
  }

  resume(): void {
    this.child?.kill('SIGCONT');
  }

  log(): string {
    return readFileSync(this.logFile, 'utf8');
  }

  /** The daemon's command line. */
  protected abstract daemon(): string[];

  /** Returns shell commands that replace folders of the machine with those of the node, for the daemon and its programs. */
  protected mounts(folders: Readonly<Record<string, string>>): string {
    return Object.entries({ ...folders, ...this.place.own })
      .map(([name, path]) => `mount --bind ${this.place.folder}/${name} ${path} && `)
      .join('');
  }
  /** The command line of the traffic client. */
  protected abstract traffic(group: string): string[];

  /** Sends a signal that ends the daemon, so that its end does not count as a crash. */
  private end(signal: NodeJS.Signals): ChildProcess | undefined {
    const { child } = this;
    this.child = undefined;
    child?.kill(signal);
    return child;
  }

  /** Waits until the process has reached its host and runs the daemon. */
  private async settled(pid: number): Promise<void> {
    await untilNone(
      () => {
        if (this.crash !== undefined)
          throw new Error(`${this.crash}\n${this.log().trimEnd().split('\n').slice(-10).join('\n')}`);
        try {
          const arrived = this.place.hosts.arrived(pid) && this.isDaemon(readCommand(pid));
          return arrived ? undefined : 'it is not there';
        } catch {
          // The process has ended. The next check reports the reason.
          return 'it is gone';
        }
      },
      `start of node ${this.id}`,
      START_PATIENCE * this.place.slowness,
    );
  }

  protected abstract isDaemon(command: string[]): boolean;
}

function readCommand(pid: number): string[] {
  return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
}

/** A real corosync, with its own /run for the pid file and its own /dev/shm for the buffers of its clients. */
export class RealNode extends ClusterNode {
  readonly kind = 'corosync';

  constructor(
    place: NodePlace,
    private readonly trafficProgram: string,
  ) {
    super(place);
  }

  protected daemon(): string[] {
    const mounts = this.mounts({ run: '/run', shm: '/dev/shm' });
    return ['sh', '-c', `${mounts}exec corosync -f -c ${this.place.configuration}`];
  }

  protected isDaemon(command: string[]): boolean {
    return command[0] === 'corosync';
  }

  protected traffic(group: string): string[] {
    return [this.trafficProgram, group];
  }
}

/** A coteried. Its traffic client is that of Coterie, or the C program if there is one. */
export class CoterieNode extends ClusterNode {
  readonly kind = 'coteried';

  constructor(
    place: NodePlace,
    private readonly trafficProgram?: string,
  ) {
    super(place);
  }

  /** The trace of the ring from all starts of the daemon. */
  get traceFile(): string {
    return join(this.place.folder, 'trace');
  }

  protected daemon(): string[] {
    const { id, folder, configuration, node, project } = this.place;
    const folders = ['--run-dir', join(folder, 'run'), '--state-dir', join(folder, 'state')];
    const where = ['--project', project, '-c', configuration, ...folders, '--node', `${id}`];
    const options = ['-f', ...where, '--trace', this.traceFile];
    // Clients of libcpg need their own shared memory. Without such clients, the node may not have its own host.
    const mounts = this.mounts(this.trafficProgram === undefined ? {} : { shm: '/dev/shm' });
    return ['sh', '-c', `${mounts}cd "$0" && exec "$@"`, project, ...node, coteried, ...options];
  }

  protected isDaemon(command: string[]): boolean {
    return command[0] === this.place.node[0];
  }

  protected traffic(group: string): string[] {
    if (this.trafficProgram !== undefined) return [this.trafficProgram, group];
    const program = fileURLToPath(new URL('./cpg-traffic.js', import.meta.url));
    const { folder, cpg } = this.place;
    return [process.execPath, program, group, join(folder, 'run'), ...(cpg === undefined ? [] : [cpg])];
  }
}
