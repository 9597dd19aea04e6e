import type { AgreedSettings, NodeId } from '@coterie/sdk';
import { listedNodes } from '@coterie/sdk/internal';

/**
 * Why these members would have no quorum with the settings; undefined if they would have it. A tie-breaker does not count.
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
