import type { Client } from '../ports/clients.js';

/**
 * Returns whether the client may read or replace corosync.conf and the key. That is true for root, for the daemon's own
 * user, and for a uid of -1, which means that the socket's file mode has admitted the client. Access through `uidgid`
 * is not sufficient, because corosync.conf decides which users are admitted and names commands that the daemon runs.
 */
export function isAdministrator({ uid }: Pick<Client, 'uid'>): boolean {
  return uid === 0 || uid === -1 || uid === process.getuid?.();
}
