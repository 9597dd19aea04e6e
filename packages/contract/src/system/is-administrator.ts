import type { Client } from '../ports/clients.js';

/**
 * Whether the client may read or replace corosync.conf and the key. The file admits users, and names commands that the
 * daemon runs, so `uidgid` is not enough. A uid of -1 means that the socket's file mode has admitted the client.
 */
export function isAdministrator({ uid }: Pick<Client, 'uid'>): boolean {
  return uid === 0 || uid === -1 || uid === process.getuid?.();
}
