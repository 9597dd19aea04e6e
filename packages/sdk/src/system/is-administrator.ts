import type { Client } from '../ports/clients.js';

/**
 * May the client read or replace corosync.conf and the key? The file admits users, and names commands that the daemon runs, so
 * `uidgid` is not enough. -1: the mode of the socket has admitted the client.
 */
export function isAdministrator({ uid }: Pick<Client, 'uid'>): boolean {
  return uid === 0 || uid === -1 || uid === process.getuid?.();
}
