import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';

/**
 * The default state folder: that of the systemd unit (`StateDirectory=`), or else /var/lib/coterie for root and
 * `coterie` in the folder for state of another user.
 */
export function defaultStateDir(): string {
  // The unit may name several folders.
  const [ofUnit] = (process.env['STATE_DIRECTORY'] ?? '').split(':');
  if (ofUnit) return ofUnit;
  if (process.getuid?.() === 0) return '/var/lib/coterie';
  return join(process.env['XDG_STATE_HOME'] || join(home(), '.local', 'state'), 'coterie');
}

/** A user of a container may have no entry in /etc/passwd, and so no home. */
function home(): string {
  return attempt(homedir) ?? '/';
}
