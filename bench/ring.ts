import { execFile, execFileSync, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { killAll, launch, Namespaces, temporaryFolder } from '@coterie/test-support';

const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * `native-c` is Coterie's daemon with the C client of corosync. `dgram` is Coterie without its addon for sockets.
 * `before` is `native-c` of another checkout.
 */
export type Kind = 'corosync' | 'native' | 'native-c' | 'dgram' | 'before';
/** `knet-aes256` is knet with aes256 and sha256. */
export type Network = 'udpu' | 'knet' | 'knet-aes256';

export interface Measured {
  readonly messages: number;
  readonly seconds: number;
  readonly microseconds: number[];
  /** The processor time in seconds that the daemon of node 1, the sender, has used meanwhile. */
  readonly cpu: number;
}

/** What all rings of a run share. */
export interface Programs {
  /** The compiled cpg-bench.c. */
  readonly client: string;
  /** The built checkout of the kind `before`. */
  readonly before: string | undefined;
}

/** The time in seconds in which the nodes have to form a ring. */
const TIMEOUT_SECONDS = 60;

/** A ring of daemons of one kind. Each has a host of its own, which is a network namespace and a mount namespace. */
export class Ring {
  readonly hosts: Namespaces;
  private readonly daemons: ChildProcess[] = [];
  private readonly folder = temporaryFolder('coterie-bench-');
  private readonly key = join(this.folder, 'authkey');

  constructor(
    readonly kind: Kind,
    readonly network: Network,
    readonly nodes: number,
    private readonly programs: Programs,
  ) {
    writeFileSync(this.key, randomBytes(256), { mode: 0o400 });
    this.hosts = new Namespaces(Array.from({ length: nodes }, (_, i) => i + 1));
  }

  private start(node: number): void {
    const own = join(this.folder, `${node}`);
    for (const name of ['run', 'shm', 'state']) mkdirSync(join(own, name), { recursive: true });
    const conf = join(own, 'corosync.conf');
    writeFileSync(conf, this.configuration(join(own, 'state')));
    const command =
      this.kind === 'corosync'
        ? `mount --bind ${own}/run /run && mount --bind ${own}/shm /dev/shm && exec corosync -f -c ${conf}`
        : `mount --bind ${own}/shm /dev/shm && exec ${process.execPath} packages/core/bin/coteried.js -f -c ${conf} --run-dir ${own}/run --state-dir ${own}/state --node ${node}`;
    const daemon = launch(this.hosts.on(node, 'sh', '-c', command), {
      cwd: this.kind === 'before' ? this.programs.before : root,
      log: join(own, 'log'),
      env: { ...process.env, COTERIE_UDP_SOCKETS: this.kind === 'dgram' ? 'dgram' : 'native' },
    });
    this.daemons.push(daemon);
  }

  private configuration(state: string): string {
    const nodes = Array.from({ length: this.nodes }, (_, i) => i + 1).map(
      (node) =>
        `  node {\n    ring0_addr: ${this.hosts.address(node)}\n    nodeid: ${node}\n    name: n${node}\n  }`,
    );
    const sealed = this.network === 'knet-aes256';
    return `totem {
  version: 2
  cluster_name: bench
  transport: ${this.network === 'udpu' ? 'udpu' : 'knet'}
  crypto_cipher: ${sealed ? 'aes256' : 'none'}
  crypto_hash: ${sealed ? 'sha256' : 'none'}
${sealed ? `  keyfile: ${this.key}\n` : ''}}
nodelist {
${nodes.join('\n')}
}
quorum {
  provider: corosync_votequorum
}
logging {
  to_stderr: yes
  to_syslog: no
  syslog_priority: warning
  debug: off
}
system {
  state_dir: ${state}
}
`;
  }

  /**
   * Waits until the process of node 1 is the daemon. Before that, a command that enters its namespaces would run
   * elsewhere.
   */
  private async arrived(): Promise<void> {
    const name = this.kind === 'corosync' ? 'corosync' : process.execPath;
    while (readFileSync(`/proc/${this.sender}/cmdline`, 'utf8').split('\0')[0] !== name) {
      if (this.daemons[0]!.exitCode !== null) throw new Error('the daemon of node 1 has ended');
      await delay(10);
    }
  }

  /** Starts the nodes, and waits until all are in the ring. */
  async ready(): Promise<void> {
    await this.hosts.build();
    for (let node = 1; node <= this.nodes; node++) this.start(node);
    try {
      await this.arrived();
      this.beside(this.programs.client, 'whole', `${this.nodes}`, `${TIMEOUT_SECONDS}`);
    } catch (error) {
      const log = readFileSync(join(this.folder, '1', 'log'), 'utf8')
        .trimEnd()
        .split('\n')
        .slice(-10);
      const what = `${this.nodes} nodes of ${this.kind} have not formed a ring over ${this.network}. The last lines of node 1:`;
      throw new Error([what, ...log].join('\n'), { cause: error });
    }
  }

  /** Runs the client of this kind on node 1, and reads its line of JSON. */
  measure(...args: string[]): Measured {
    const client =
      this.kind === 'native' || this.kind === 'dgram'
        ? [process.execPath, fileURLToPath(new URL('./clients/cpg-bench.js', import.meta.url))]
        : [this.programs.client];
    const before = this.cpu();
    const output = this.beside(...client, ...args);
    return { ...(JSON.parse(output) as Omit<Measured, 'cpu'>), cpu: this.cpu() - before };
  }

  /** Kills the daemon of the last node. Returns the longest time in milliseconds for which node 1 delivers nothing. */
  stall(): number {
    const output = this.beside(this.programs.client, 'stall', '64', `${this.daemons.at(-1)!.pid}`);
    return (JSON.parse(output) as Pick<Measured, 'seconds'>).seconds * 1000;
  }

  /** Runs the C client on a node, while other clients run. */
  async client(node: number, ...args: string[]): Promise<Omit<Measured, 'cpu'>> {
    const enter = ['-m', '-n', '-t', `${this.daemons[node - 1]!.pid}`, '--', this.programs.client];
    const { stdout } = await promisify(execFile)('nsenter', [...enter, ...args], { timeout: 90_000 });
    return JSON.parse(stdout) as Measured;
  }

  async close(): Promise<void> {
    await killAll(this.daemons);
    await this.hosts.dispose();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The process ids of the daemons, in the order of their nodes. */
  get pids(): number[] {
    return this.daemons.map(({ pid }) => pid!);
  }

  /** The process id of the daemon of node 1. */
  private get sender(): number {
    return this.daemons[0]!.pid!;
  }

  private beside(...command: string[]): string {
    return execFileSync('nsenter', ['-m', '-n', '-t', `${this.sender}`, '--', ...command], {
      encoding: 'utf8',
      timeout: 90_000,
      env: { ...process.env, COTERIE_RUN_DIR: join(this.folder, '1', 'run') },
    });
  }

  /** The processor time in seconds that the sender's daemon has used since its start. */
  private cpu(): number {
    // Fields 14 and 15 are utime and stime in hundredths of a second, see proc(5). The name before them may contain
    // blanks.
    const fields = readFileSync(`/proc/${this.sender}/stat`, 'utf8').split(') ')[1]!.split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }
}
