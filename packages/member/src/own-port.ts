/* Finds the ports by which the members of one host differ, without the executive. */
import { setTimeout } from 'node:timers/promises';
import { processRuns } from '@coterie/sdk/internal';
import type { MemberConfiguration } from './configuration.js';
import type { ListedNode } from './nodelist.js';
import type { Settings } from './options.js';
import { readOrigin } from './origin.js';
import type { Secondary } from './primary-election.js';
import { refused } from './refused.js';

const RETRY_DELAY_MS = 50;
const ANSWER_TIMEOUT_MS = 30_000;

/** Returns the port that this process would bind. @param node its id, or undefined to find its entry by the host */
export async function ownPortOf(options: MemberConfiguration, node: string | undefined): Promise<number> {
  const { nodes, nonVoter, sections } = options;
  const [link] = [sections['totem']?.['interface']].flat() as (Settings | undefined)[];
  const port = Number(link?.['mcastport'] ?? options.port);
  const portOf = (entry: ListedNode | undefined): number => Number(entry?.['ring0_port'] ?? port);
  if (node !== undefined) return portOf(nodes.find(({ nodeid }) => `${nodeid}` === node));
  if (nonVoter !== undefined || new Set(nodes.map(portOf)).size <= 1) return portOf(nodes[0]);
  const { localEntry, readHost } = await import('@coterie/config');
  const entries = nodes.map((each) => ({
    name: each['name']?.toString(),
    address: each.ring0_addr ?? '',
    port: portOf(each),
  }));
  const find = async (hosts: string[]): Promise<number | undefined> =>
    localEntry(entries, await readHost({ hosts, users: [], groups: [] }))?.port;
  // DNS may be slow, and most hosts find their entry without it.
  return (
    (await find([])) ??
    (await find(entries.flatMap(({ name, address }) => [address, name ?? address]))) ??
    port
  );
}

/**
 * Returns the port of the node in a run folder. Returns undefined if its process has gone.
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the node does not answer
 */
export async function portOfNodeIn(folder: string, { primaryGone }: Secondary): Promise<number | undefined> {
  const gone = primaryGone.then(() => 'gone' as const);
  for (
    const began = performance.now();
    performance.now() - began < ANSWER_TIMEOUT_MS;
    await setTimeout(RETRY_DELAY_MS)
  ) {
    const { pid, port } = readOrigin(folder);
    // A process that has just been elected has not yet replaced the origin of its predecessor.
    const isCurrent = pid !== undefined && processRuns(pid);
    if (isCurrent && port !== undefined) return port;
    const late = setTimeout(ANSWER_TIMEOUT_MS, undefined, { ref: false });
    const answer = await Promise.race([gone, late, askForPort(folder).catch(() => undefined)]);
    if (answer !== undefined) return answer === 'gone' ? undefined : answer;
  }
  throw refused(
    `the member in ${folder} does not answer, so it is unknown whether it belongs to this cluster. Stop its process, or give this one a "runDir".`,
  );
}

/** The origin is of no use if it could not be written, or if its process is in another pid namespace. */
async function askForPort(folder: string): Promise<number> {
  const { ConfdbClient } = await import('@coterie/engine-confdb/client');
  await using database = await ConfdbClient.connect({ runDir: folder });
  const get = async (key: string): Promise<unknown> => (await database.get(key))?.value;
  const position = Number(await get('nodelist.local_node_pos'));
  return Number(
    (await get(`nodelist.node.${position}.ring0_port`)) ?? (await get('totem.interface.0.mcastport')),
  );
}
