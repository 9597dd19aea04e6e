import type { AgreedSettings, NodeId } from '@coterie/sdk';
import { listedNodes } from '@coterie/sdk/host';

/**
 * Why these members would have no quorum with the settings; undefined if they would have it. A tie-breaker does not
 * count.
 * @param device the votes that a quorum device casts now
 */
export function quorumRisk(
  settings: AgreedSettings,
  members: readonly NodeId[],
  device: number,
): string | undefined {
  if (settings['quorum.provider'] !== 'corosync_votequorum') return undefined;
  const number = (name: string): number => Number(settings[name] ?? 0);
  const votesOf = (nodes: readonly NodeId[]): number =>
    nodes.reduce((sum, node) => sum + number(`quorum_votes of node ${node}`), 0);
  const listed = listedNodes(settings);
  const ofDevice = number('quorum.device.votes');
  const present = votesOf(members) + Math.min(device, ofDevice);
  const expected = Math.max(present, number('quorum.expected_votes') || votesOf(listed) + ofDevice);
  const isPair = number('quorum.two_node') !== 0 && number('quorum.auto_tie_breaker') === 0;
  const staying = members.filter((node) => listed.includes(node));
  const needed = isPair && staying.length <= 2 ? 1 : Math.floor(expected / 2) + 1;
  if (present >= needed) return undefined;
  return `the change would cost quorum: the running nodes would have ${present} of ${expected} votes, and need ${needed}`;
}

/**
 * Why the replicated state would wait for the members that the settings unlist; undefined if it would not. Its voters
 * change only with a majority of the old ones.
 */
export function voterRisk(
  old: AgreedSettings,
  next: AgreedSettings,
  members: readonly NodeId[],
): string | undefined {
  if (old['quorum.provider'] !== 'corosync_votequorum') return undefined;
  const voters = listedNodes(old).filter((node) => old[`quorum_votes of node ${node}`] !== '0');
  const present = voters.filter((node) => members.includes(node));
  const leaving = present.filter((node) => !listedNodes(next).includes(node));
  if (leaving.length === 0 || 2 * (present.length - leaving.length) > voters.length) return undefined;
  return `the replicated state would lose its majority: "coterie cluster remove ${leaving.join(' ')}" hands it over first`;
}
