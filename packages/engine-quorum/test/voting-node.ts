import type { FixedRules, Rules } from '../dist/rules.js';
import { Votes } from '../dist/votes.js';

const fixedRules: FixedRules = {
  waitForAll: undefined,
  lastManStanding: false,
  lastManStandingWindow: 10_000,
  tieBreaker: 'none',
  allowDownscale: false,
  trackExpectedVotes: false,
};

export function votesOf(
  expectedVotes: number,
  rules: Partial<Rules> = {},
  fixed: Partial<FixedRules> = {},
): Votes {
  const all: Rules = {
    votes: 1,
    expectedVotes,
    twoNode: false,
    waitForAll: false,
    tieBreaker: 'none',
    device: undefined,
    deviceAllowed: true,
    warnings: [],
    ...rules,
  };
  return new Votes(1, { ...fixedRules, ...fixed }, all, 0);
}

let sequence = 0;

export const nextRing = () => ({ representative: 1, sequence: ++sequence });

/** Node 1 and `others` form a ring, and all of them report their votes. */
export function meet(
  votes: Votes,
  others: readonly number[],
  report = { votes: 1, expectedVotes: 0, flags: 0 },
): void {
  votes.install({ ring: nextRing(), members: [1, ...others] });
  votes.takeReport(1, { ...votes.self });
  for (const id of others) votes.takeReport(id, report);
  votes.settle();
}
