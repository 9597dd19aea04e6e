import type { AgreedSettings, NodeId } from '@coterie/sdk';
import { listedNodes } from '@coterie/sdk/host';

interface VoteSettings {
  /** The listed nodes. */
  readonly nodes: readonly NodeId[];
  readonly voters: readonly NodeId[];
  readonly deviceVotes: number;
  readonly expectedVotes: number;
  /** Whether one of two nodes is quorate. */
  readonly twoNode: boolean;
  votesOf(nodes: readonly NodeId[]): number;
}

/** Decodes the settings that nodes exchange as text. Returns undefined unless votequorum is the provider. */
function voteSettings(settings: AgreedSettings): VoteSettings | undefined {
  if (settings['quorum.provider'] !== 'corosync_votequorum') return undefined;
  const number = (name: string): number => Number(settings[name] ?? 0);
  const votesKey = (node: NodeId): string => `quorum_votes of node ${node}`;
  const votesOf = (some: readonly NodeId[]): number =>
    some.reduce((sum, node) => sum + number(votesKey(node)), 0);
  const nodes = listedNodes(settings);
  const deviceVotes = number('quorum.device.votes');
  return {
    nodes,
    voters: nodes.filter((node) => settings[votesKey(node)] !== '0'),
    deviceVotes,
    expectedVotes: number('quorum.expected_votes') || votesOf(nodes) + deviceVotes,
    twoNode: number('quorum.two_node') !== 0 && number('quorum.auto_tie_breaker') === 0,
    votesOf,
  };
}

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
  const votes = voteSettings(settings);
  if (votes === undefined) return undefined;
  const present = votes.votesOf(members) + Math.min(device, votes.deviceVotes);
  const expected = Math.max(present, votes.expectedVotes);
  const staying = members.filter((node) => votes.nodes.includes(node));
  const needed = votes.twoNode && staying.length <= 2 ? 1 : Math.floor(expected / 2) + 1;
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
  const voters = voteSettings(old)?.voters ?? [];
  const present = voters.filter((node) => members.includes(node));
  const leaving = present.filter((node) => !listedNodes(next).includes(node));
  if (leaving.length === 0 || 2 * (present.length - leaving.length) > voters.length) return undefined;
  return `the replicated state would lose its majority: "coterie cluster remove ${leaving.join(' ')}" hands it over first`;
}
