import type { CpgClient } from '@coterie/engine-cpg/client';
import type { GroupMember } from '../../page/update.js';

/** Reads the members of all process groups in a ring, ordered by group. */
export async function readGroups(client: CpgClient): Promise<GroupMember[]> {
  const members: GroupMember[] = [];
  for await (const { group, nodeId, pid } of client.groups()) members.push({ group, nodeId, pid });
  return members.sort((a, b) => a.group.localeCompare(b.group));
}
