import { existsSync, mkdirSync, readFileSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until, type Need } from '@coterie/test-support';

export const CGROUP_ROOT = '/sys/fs/cgroup';
/** The weight of four processes. With that of one, any other work on the machine would starve all pods. */
const CPU_SHARES = 4096;

export const cgroupV1: Need = () => (existsSync(join(CGROUP_ROOT, 'memory')) ? undefined : 'cgroup v1');

/** A hierarchy of cgroup v1, with this process's place in it. */
export interface Hierarchy {
  /** As mount takes them, such as `cpu,cpuacct` or `name=systemd`. */
  readonly controllers: string;
  readonly mountPoint: string;
  readonly path: string;
}

export function hierarchies(): Hierarchy[] {
  return Array.from(readFileSync('/proc/self/cgroup', 'utf8').matchAll(/^\d+:([^:\n]+):(.*)$/gm))
    .map(([, controllers = '', path = '']) => {
      return { controllers, path, mountPoint: join(CGROUP_ROOT, controllers.replace('name=', '')) };
    })
    .filter(({ mountPoint, path }) => existsSync(join(mountPoint, path)));
}

/** A cgroup in each hierarchy, below that of this process. The kubelet takes them for the roots. */
export class Cgroups {
  private readonly folders = hierarchies().map(({ controllers, mountPoint, path }) => {
    const parent = join(mountPoint, path);
    const folder = join(parent, `coterie-kubernetes-${process.pid}`);
    const has = (controller: string): boolean => controllers.split(',').includes(controller);
    mkdirSync(folder);
    // A new cpuset has no CPUs, and takes no process.
    for (const name of has('cpuset') ? ['cpuset.cpus', 'cpuset.mems'] : [])
      writeFileSync(join(folder, name), readFileSync(join(parent, name)));
    if (has('cpu')) writeFileSync(join(folder, 'cpu.shares'), `${CPU_SHARES}`);
    return folder;
  });

  /** Returns the command that runs `command` in them. */
  around(...command: readonly string[]): string[] {
    const script = 'while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs"; shift; done; shift; exec "$@"';
    return ['sh', '-ec', script, 'sh', ...this.folders, '--', ...command];
  }

  /** Waits until their processes have ended. */
  async remove(): Promise<void> {
    await until(() => this.folders.every(removeTree), 'the end of all pods', 60_000);
  }
}

/** False: a process is still in it. */
function removeTree(folder: string): boolean {
  if (!existsSync(folder)) return true;
  const children = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  if (!children.every(({ name }) => removeTree(join(folder, name)))) return false;
  try {
    rmdirSync(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return false;
    throw error;
  }
}
