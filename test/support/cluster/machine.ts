import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Hosts } from './hosts.js';
import type { Outcome } from './nodes.js';

/** Milliseconds that a program may run. */
const RUN_PATIENCE = 60_000;

/** Runs in the new namespaces. `$0` is an empty folder, and `$1` the host name. */
const SETUP = `
  mount -t tmpfs tmpfs "$0" && mkdir "$0/upper" "$0/work" &&
  mount -t overlay overlay -o "lowerdir=/etc,upperdir=$0/upper,workdir=$0/work" /etc &&
  for folder in /run /dev/shm /var/lib /var/log; do mount -t tmpfs tmpfs $folder || exit; done &&
  chmod 755 /run /var/lib /var/log && mkdir /var/lib/corosync /var/log/corosync &&
  hostname "$1" && echo ready && exec sleep infinity`;

/**
 * A host with its own name, /etc, /run, /dev/shm, /var/lib and /var/log, so that daemons and tools run there with their default
 * paths. An idle process keeps the namespaces; it ends with the host.
 */
export class Machine {
  private constructor(
    readonly name: string,
    private readonly keeper: number,
  ) {}

  /** @param scratch an empty folder */
  static async boot(hosts: Hosts, id: number, name: string, scratch: string): Promise<Machine> {
    const [program, ...args] = hosts.on(id, 'unshare', '--uts', '--mount', 'sh', '-c', SETUP, scratch, name);
    const keeper = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const ready = once(keeper.stdout, 'data').then(() => true);
    if (!(await Promise.race([ready, once(keeper, 'exit').then(() => false)])))
      throw new Error(`the namespaces of ${name} could not be made`);
    return new Machine(name, keeper.pid!);
  }

  /** Returns the command line that runs `command` on this machine. The program ends with this process. */
  command(...command: readonly string[]): [string, ...string[]] {
    const enter = ['nsenter', '--mount', '--net', '--uts', '--target', `${this.keeper}`];
    return ['setpriv', '--pdeathsig', 'KILL', ...enter, '--', ...command];
  }

  /** Runs a program and waits for its end. */
  run(...command: readonly string[]): Promise<Outcome> {
    const [file, ...args] = this.command(...command);
    return new Promise((resolve) => {
      execFile(file, args, { timeout: RUN_PATIENCE }, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : -1;
        resolve({ code, output: stdout + stderr });
      });
    });
  }

  /** Like {@link run}, for a program that must succeed. Returns its output. */
  async must(...command: readonly string[]): Promise<string> {
    const { code, output } = await this.run(...command);
    if (code !== 0) throw new Error(`${command.join(' ')} on ${this.name}: exit code ${code}\n${output}`);
    return output;
  }

  read(path: string): string {
    return readFileSync(this.outside(path), 'utf8');
  }

  /** @param path a file in one of the folders that the machine has for itself */
  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    if (!/^\/(etc|run|dev\/shm|var\/lib|var\/log)\//.test(path))
      throw new Error(`${path} is shared with the machine that runs the tests`);
    mkdirSync(dirname(this.outside(path)), { recursive: true });
    writeFileSync(this.outside(path), content, { mode });
  }

  /** Like {@link write}, but no reader sees a part of the file. */
  replace(path: string, content: string): void {
    this.write(`${path}.new`, content);
    renameSync(this.outside(`${path}.new`), this.outside(path));
  }

  edit(path: string, change: (text: string) => string): void {
    this.write(path, change(this.read(path)));
  }

  private outside(path: string): string {
    return `/proc/${this.keeper}/root${path}`;
  }
}
