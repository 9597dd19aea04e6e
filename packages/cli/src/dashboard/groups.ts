import type { CpgClient } from '@coterie/engine-cpg/client';
import type { Group } from '../../page/update.js';

/** Processes after which the list ends: each costs the daemon a request. */
const MAX_ENTRIES = 500;

/** Reads the process groups of a ring. */
export async function readGroups(client: CpgClient): Promise<Group[]> {
  const groups = new Map<string, { nodeId: number; pid: number }[]>();
  let count = 0;
  for await (const { group, nodeId, pid } of client.groups()) {
    const member = { nodeId, pid };
    const members = groups.get(group);
    if (members === undefined) groups.set(group, [member]);
    else members.push(member);
    if (++count === MAX_ENTRIES) break;
  }
  return Array.from(groups, ([name, members]) => ({ name, members })).sort((a, b) =>
    a.name.localeCompare(b.name),
  );
}
