import type { RingStatus } from '@coterie/engine-quorum/internal';
import type { NodeStatus } from './snapshot.js';

type Voter = Pick<NodeStatus, 'member' | 'votes'>;

/**
 * How many members may fail at once, whichever they are, without a loss of quorum. Returns undefined if there is none,
 * or no votes.
 */
export function toleratedFailures(
  { votes }: Pick<RingStatus, 'votes'>,
  nodes: readonly Voter[],
): number | undefined {
  if (!votes?.quorate) return undefined;
  const weights = nodes
    .filter(({ member }) => member)
    .map((node) => node.votes ?? 1)
    .sort((a, b) => b - a);
  const ofMembers = weights.reduce((sum, weight) => sum + weight, 0);
  // The members that remain may be those that lack the device.
  let left = votes.withoutDevice?.length ? Math.min(votes.total, ofMembers) : votes.total;
  let failures = 0;
  while (failures < weights.length - 1 && (left -= weights[failures]!) >= votes.needed) failures++;
  return failures;
}
