import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Need } from './needs.js';
import { until } from './until.js';

const GROUPS = existsSync('/proc/self/cgroup') ? readFileSync('/proc/self/cgroup', 'utf8') : '';
const V1_PATH = /^\d+:memory:(.*)$/m.exec(GROUPS)?.[1];
/** With cgroup v2, a cgroup that has processes can have no children with limits. So there, these are children of the root. */
const PARENT = V1_PATH === undefined ? '/sys/fs/cgroup' : join('/sys/fs/cgroup/memory', V1_PATH);
const FILES =
  V1_PATH === undefined
    ? { limit: 'memory.max', swap: ['memory.swap.max', '0'], events: 'memory.events' }
    : { limit: 'memory.limit_in_bytes', swap: ['memory.swappiness', '0'], events: 'memory.oom_control' };

export const memoryCgroups: Need = () =>
  process.getuid?.() === 0 && existsSync(join(PARENT, 'cgroup.procs')) ? undefined : 'root and cgroups';

let count = 0;

/** A real memory limit, as a container has it. */
export class MemoryCgroup implements AsyncDisposable {
  private readonly folder = join(PARENT, `coterie-test-${process.pid}-${count++}`);
  private readonly leaf: string;

  /** @param isOnParent whether processes run in a cgroup below the limit, as in a pod or a slice of systemd */
  constructor(mebibytes: number, isOnParent = false) {
    this.leaf = isOnParent ? join(this.folder, 'leaf') : this.folder;
    mkdirSync(this.leaf, { recursive: true });
    writeFileSync(join(this.folder, FILES.limit), `${mebibytes * 1024 * 1024}`);
    const [swapFile, noSwap] = FILES.swap as [string, string];
    if (existsSync(join(this.folder, swapFile))) writeFileSync(join(this.folder, swapFile), noSwap);
  }

  /** Goes before a command that is to run in this cgroup. */
  get prefix(): string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.leaf, 'cgroup.procs')];
  }

  /** The number of processes that the kernel has killed for lack of memory. */
  get kills(): number {
    const events = readFileSync(join(V1_PATH === undefined ? this.folder : this.leaf, FILES.events), 'utf8');
    return Number(/^oom_kill (\d+)$/m.exec(events)![1]);
  }

  /** Call it after its processes were told to end. */
  async [Symbol.asyncDispose](): Promise<void> {
    await until(() => readFileSync(join(this.leaf, 'cgroup.procs'), 'utf8') === '', 'an empty cgroup');
    for (const folder of new Set([this.leaf, this.folder])) rmdirSync(folder);
  }
}
