import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CGROUP_ROOT, hierarchies } from './cgroups.js';
import { BRIDGE, NODE_ADDRESS, SERVICE_NETWORK } from './settings.js';

/** The kubelet insists on these values. They are global, so it gets files in their place. */
const SYSCTLS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

const run = (program: string, ...args: readonly string[]): unknown => execFileSync(program, args);

/** Furnishes new namespaces as a machine of its own, without a route out. All that it writes is below `folder`. */
export function isolate(folder: string): void {
  run('hostname', 'node');
  mountCgroups();
  mountFolders(folder);
  maskSysctls(folder);
  run('mount', '--make-rshared', '/');
  run('ip', 'link', 'set', 'lo', 'up');
  // Without an address of its own, a bridge takes that of a pod, and changes it when the pod goes.
  run('ip', 'link', 'add', BRIDGE, 'address', '02:c0:7e:21:e0:01', 'up', 'type', 'bridge');
  run('ip', 'address', 'add', `${NODE_ADDRESS}/16`, 'dev', BRIDGE);
  run('ip', 'route', 'add', SERVICE_NETWORK, 'dev', BRIDGE);
}

function mountCgroups(): void {
  const all = hierarchies();
  run('umount', '--recursive', CGROUP_ROOT);
  run('mount', '--types', 'sysfs', '--read-only', 'sysfs', '/sys');
  run('mount', '--types', 'tmpfs', 'tmpfs', CGROUP_ROOT);
  for (const { controllers, mountPoint } of all) {
    const options = controllers.startsWith('name=') ? `none,${controllers}` : controllers;
    mkdirSync(mountPoint);
    run('mount', '--types', 'cgroup', '--options', options, 'cgroup', mountPoint);
  }
}

function mountFolders(folder: string): void {
  for (const target of ['/var/lib', '/var/log']) {
    const own = join(folder, basename(target));
    mkdirSync(own, { recursive: true });
    run('mount', '--bind', own, target);
  }
  run('mount', '--types', 'tmpfs', 'tmpfs', '/run');
  mask(folder, '/etc/resolv.conf', `nameserver ${NODE_ADDRESS}`);
}

function maskSysctls(folder: string): void {
  for (const path of ['/proc/sys/fs', '/proc/sys/kernel', '/proc/sys/vm'])
    run('mount', '--bind', '--read-only', path, path);
  for (const [name, value] of Object.entries(SYSCTLS)) mask(folder, `/proc/sys/${name}`, `${value}`);
}

function mask(folder: string, target: string, line: string): void {
  const own = join(folder, basename(target));
  writeFileSync(own, `${line}\n`);
  run('mount', '--bind', own, target);
}
