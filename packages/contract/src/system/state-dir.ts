import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';

/**
 * Returns the default state folder. This is the first of the following that applies:
 * - the first folder in $STATE_DIRECTORY, which systemd sets for a unit with `StateDirectory=`
 * - /var/lib/coterie, if the user is root
 * - `coterie` in $XDG_STATE_HOME, which defaults to ~/.local/state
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
