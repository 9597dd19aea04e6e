import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import type { AdminClient } from '../../client.js';
import { refusal } from './refusal.js';

/**
 * Imports the client late, because `coterie --help` imports every command.
 * @param forMembers what to do instead if the node is a member, which has no configuration file to change
 */
export async function connectAdmin(
  runDir: string,
  forMembers = 'change the option "members" of join, and restart the members one by one',
): Promise<AdminClient> {
  const { AdminClient: Client } = await import('../../client.js');
  return Client.connect({ runDir }).catch((error: unknown) => {
    if (!(error instanceof ServiceError) || error.csError !== CsError.NOT_EXIST) throw error;
    throw refusal(
      `this node does not run the plugin @coterie/engine-admin. For members, ${forMembers}`,
      error,
    );
  });
}
