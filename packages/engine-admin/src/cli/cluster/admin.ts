import type { AdminClient } from '../../client.js';

/** Imports the client late, because `coterie --help` imports every command. */
export async function connectAdmin(runDir: string): Promise<AdminClient> {
  const { AdminClient: Client } = await import('../../client.js');
  return Client.connect({ runDir });
}
