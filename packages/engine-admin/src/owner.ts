import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isOfProxmox } from '@coterie/sdk/host';
import { settingsOf } from './conf-text.js';

/** The tool that distributes this corosync.conf, and would overwrite or miss a change by another. */
export function ownerOf(path: string, text: string): 'pcs' | 'Proxmox VE' | undefined {
  if (isOfProxmox(path)) return 'Proxmox VE';
  const folder = dirname(path);
  if (basename(folder) === 'corosync' && existsSync(join(folder, '../../var/lib/pcsd/known-hosts')))
    return 'pcs';
  // Only pcs writes this setting. It does not know Coterie's own folder.
  return basename(folder) !== 'coterie' && settingsOf(text).has('totem.cluster_uuid') ? 'pcs' : undefined;
}
