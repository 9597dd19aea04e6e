import { existsSync } from 'node:fs';
import type { Finding } from '@coterie/cli-kit';
import type { Configuration } from '@coterie/config';
import { oneError } from '../one-finding.js';

/** Compares the key that the configuration names with the one of the running daemon. */
export async function checkKey(configuration: Configuration, inUse: string): Promise<Finding[]> {
  const { keyFingerprint } = await import('@coterie/core/internal');
  if (keyFingerprint(configuration) === inUse) return [];
  return oneError(
    'The key on the disk differs from the key that the daemon uses: after a restart, this node cannot read the packets of the others.',
    'Copy the key file from another node. To change the key, give all nodes the new file and run "coterie reload".',
  );
}

/** Checks the folder of a daemon that does not run. A running one checks its folder itself. */
export async function checkStateFolder(folder: string): Promise<Finding[]> {
  const { stateFolderObstacle } = await import('@coterie/core/internal');
  const obstacle = existsSync(folder) ? stateFolderObstacle(folder) : undefined;
  if (obstacle === undefined) return [];
  return oneError(
    `The daemon cannot use the state folder ${folder}: ${obstacle}.`,
    'Check whether its file system is mounted read-only.',
  );
}
