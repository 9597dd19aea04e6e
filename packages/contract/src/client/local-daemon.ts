import { statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../diagnostics/attempt.js';
import { SPECIAL_FILE } from '../system/stat-options.js';
import { SOCKET_NAME, SYSTEM_RUN_DIR, defaultRunDir } from './frames.js';

/** The socket at which this process has reached a daemon, and the user's own run folder at that time. */
let reached: { readonly own: string; readonly path: string } | undefined;

/**
 * The sockets that a client tries if it names no daemon: that of the user's own daemon, then that of the system's. A
 * process stays with the daemon that it has reached, so that a restart does not move it to another cluster.
 */
export function localSockets(): readonly string[] {
  const own = defaultRunDir();
  const ownSocket = join(own, SOCKET_NAME);
  const systemSocket = join(SYSTEM_RUN_DIR, SOCKET_NAME);
  if (process.env['COTERIE_RUN_DIR'] || own === SYSTEM_RUN_DIR) return [ownSocket];
  if (reached?.own === own) return [reached.path];
  // Any user can make the folder in /tmp, and must not be able to pose as the system's daemon.
  const owner = ownerOf(ownSocket);
  const foreign = owner !== undefined && owner !== 0 && owner !== process.getuid?.();
  return foreign && ownerOf(systemSocket) !== undefined ? [systemSocket] : [ownSocket, systemSocket];
}

export function rememberSocket(path: string): void {
  reached = { own: defaultRunDir(), path };
}

function ownerOf(path: string): number | undefined {
  return attempt(() => Number(statSync(path, SPECIAL_FILE).uid));
}
