import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { settingsOf } from './conf-text.js';

/** The tool that distributes this corosync.conf, and would overwrite or miss a change by another. */
export function ownerOf(path: string, text: string): 'pcs' | 'Proxmox VE' | undefined {
  const folder = dirname(path);
  if (basename(folder) === 'pve') return 'Proxmox VE';
  if (basename(folder) === 'corosync') {
    if (existsSync(join(folder, '../pve/corosync.conf'))) return 'Proxmox VE';
    if (existsSync(join(folder, '../../var/lib/pcsd/known-hosts'))) return 'pcs';
  }
  // Only pcs writes this setting. It does not know Coterie's own folder.
  return basename(folder) !== 'coterie' && settingsOf(text).has('totem.cluster_uuid') ? 'pcs' : undefined;
}
