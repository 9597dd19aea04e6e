import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { program, root, until, type Need } from '@coterie/test-support';
import { memoryFolder } from '@coterie/test-support/projects/memory';
import { cached, sharedSync, THIS_WEEK } from '@coterie/test-support/projects/shared';

export const needs: readonly Need[] = [
  root,
  ...['debootstrap', 'systemd-nspawn', 'nsenter', 'dpkg-deb'].map(program),
];

export const APT = ['apt-get', '-qq', '-y', '--no-install-recommends'];
/** Milliseconds between two checks of a condition. Each check starts programs. */
export const POLL_MS = 1000;

/** What every container gets: this machine needs no systemd for it, and does not notice it. */
const APART = [
  '--quiet',
  '--register=no',
  '--keep-unit',
  '--settings=no',
  '--link-journal=no',
  '--timezone=off',
];
const ENVIRONMENT = [
  'env',
  '-i',
  '--chdir=/',
  'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
  'HOME=/root',
  'LC_ALL=C.UTF-8',
];
const BOOT_TIMEOUT = 180_000;

/** The hierarchies in which systemd tracks processes: those of the hybrid layout, or the only one of cgroup v2. */
const HIERARCHIES = existsSync('/sys/fs/cgroup/unified')
  ? ['/sys/fs/cgroup/unified', '/sys/fs/cgroup/systemd']
  : ['/sys/fs/cgroup'];

/** A fresh Debian in a folder. While it runs, its only network is its own 127.0.0.1, or the namespace that it is given. */
export class System {
  readonly folder = memoryFolder('coterie-system-');
  private container: ChildProcess | undefined;
  private leader = '';
  private output = '';

  /** @param origin a result of {@link archiveOf} or {@link archiveWith}, or a system that has never run */
  constructor(origin: string | System) {
    if (origin instanceof System) execFileSync('cp', ['-a', `${origin.folder}/.`, this.folder]);
    else execFileSync('tar', ['xf', origin, '-C', this.folder]);
  }

  /** The system's own cgroup in each hierarchy. In a common one, each systemd would remove the cgroups of the others' units. */
  private get cgroups(): string[] {
    const own = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!;
    return HIERARCHIES.map((hierarchy) => join(hierarchy, own, basename(this.folder)));
  }

  /** Copies a file to /mnt of the system. Returns its path there. */
  give(file: string): string {
    const path = join('/mnt', basename(file));
    copyFileSync(file, join(this.folder, path));
    return path;
  }

  /** Runs a command in the system while it does not run, with the network of this machine. */
  prepare(...command: readonly string[]): string {
    return runIn(this.folder, command);
  }

  /** Starts the system, and waits until its systemd has started everything. */
  async boot(namespace?: string): Promise<void> {
    const network =
      namespace === undefined ? '--private-network' : `--network-namespace-path=/run/netns/${namespace}`;
    // Only --private-network implies this capability, which a machine has over its own network.
    const options = [
      ...APART,
      network,
      '--capability=CAP_NET_ADMIN',
      '--console=pipe',
      '-D',
      this.folder,
      '--boot',
    ];
    const [cgroup] = this.cgroups as [string];
    mkdirSync(cgroup, { recursive: true });
    const script = 'echo $$ >"$0/cgroup.procs" && exec systemd-nspawn "$@"';
    const container = spawn('sh', ['-c', script, cgroup, ...options], { stdio: ['ignore', 'pipe', 'pipe'] });
    this.container = container;
    for (const stream of [container.stdout, container.stderr])
      stream.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    const children = `/proc/${container.pid}/task/${container.pid}/children`;
    await until(
      () => {
        this.leader = existsSync(children) ? readFileSync(children, 'utf8').trim() : '';
        return (
          this.leader !== '' && /^(running|degraded)$/m.test(this.attempt('systemctl', 'is-system-running'))
        );
      },
      () => `the system is up:\n${this.output}`,
      BOOT_TIMEOUT,
      POLL_MS,
    );
  }

  /** Runs a command in the running system, and returns its output. */
  run(...command: readonly string[]): string {
    const options = ['--target', this.leader, '--all', ...ENVIRONMENT];
    return execute('nsenter', [...options, ...command]);
  }

  /** The same for a command that may fail. */
  attempt(...command: readonly string[]): string {
    try {
      return this.run(...command);
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Lists the files with `coterie` in their paths, without those that tests have given. */
  traces(): string[] {
    const options = ['.', '-xdev', '-path', './mnt', '-prune', '-o', '-path', '*coterie*', '-print'];
    return execute('find', options, this.folder).split('\n').slice(0, -1);
  }

  /** Shuts the system down. */
  async stop(): Promise<void> {
    const { container } = this;
    if (container === undefined || container.exitCode !== null || container.signalCode !== null) return;
    const ended = once(container, 'exit');
    container.kill('SIGTERM');
    await ended;
    for (const cgroup of this.cgroups) spawnSync('find', [cgroup, '-depth', '-type', 'd', '-delete']);
  }

  /** Shuts the system down, and removes its files. */
  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** A shared archive of a release, such as `trixie`, as debootstrap installs it. */
export function archiveOf(release: string): string {
  const options = ['--variant=minbase', '--include=systemd-sysv', release];
  return archive(cached('debian', options), (folder) => execute('debootstrap', [...options, folder]));
}

/** A shared archive of Debian 13 with some packages. A running system has no mirror, so apt's cache has further ones. */
export function archiveWith(installed: readonly string[], downloaded: readonly string[] = []): string {
  return archive(cached('debian', archiveOf('trixie'), installed, downloaded, THIS_WEEK), (folder) => {
    execute('tar', ['xf', archiveOf('trixie'), '-C', folder]);
    for (const words of [
      ['update'],
      ['install', ...installed],
      ['install', '--download-only', ...downloaded],
    ])
      runIn(folder, [...APT, ...words]);
  });
}

function archive(path: string, fill: (folder: string) => unknown): string {
  const made = sharedSync(path, (draft) => {
    const folder = join(draft, 'root');
    mkdirSync(folder);
    fill(folder);
    execute('tar', ['cf', join(draft, 'root.tar'), '-C', folder, '.']);
    rmSync(folder, { recursive: true });
  });
  return join(made, 'root.tar');
}

function runIn(folder: string, command: readonly string[]): string {
  // Without a name of its own, a container has that of its folder, and two cannot have the same.
  const name = `--machine=coterie-${process.pid}`;
  return execute('systemd-nspawn', [...APART, name, '--pipe', '-D', folder, ...ENVIRONMENT, ...command]);
}

/** @throws Error with the output of a command that fails */
function execute(command: string, args: readonly string[], cwd = '/'): string {
  try {
    return execFileSync(command, args, {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
      maxBuffer: 1 << 26,
    });
  } catch (error) {
    const { stdout, stderr, status } = error as { stdout: string; stderr: string; status: number | null };
    throw new Error(`${[command, ...args].join(' ')} ended with ${status}:\n${stdout}${stderr}`, {
      cause: error,
    });
  }
}
