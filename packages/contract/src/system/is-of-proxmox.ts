import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';

/** Returns whether Proxmox VE manages this corosync.conf. It keeps the file in /etc/pve, and a copy in /etc/corosync. */
export function isOfProxmox(file: string): boolean {
  const folder = resolve(file, '..');
  const name = basename(folder);
  return name === 'pve' || (name === 'corosync' && existsSync(join(folder, '../pve/corosync.conf')));
}
