import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { CONSENSUS, expectCase, JOIN, LoneLease } from './lone-lease.js';

/** In a small ring, a node asks again when a grant is as old as the join timeout. */
const INTERVAL = JOIN;
/** It repeats an unanswered renewal four times per interval. */
const REPETITION = INTERVAL / 4;
const FIRST = 100;

/** Lets the node ask for renewals at this time, and returns the nodes to which it has sent one. */
function ask(node: LoneLease, time: number, nodes: readonly NodeId[] = [2, 3]): NodeId[] {
  node.lease.renewals.ask(nodes, time);
  return node.renewals.splice(0).map(({ to }) => to);
}

/** Returns the time at which the grant of a node expires, or 0 without a grant. */
function expiry({ lease }: LoneLease, id: NodeId = 2): number {
  let time = 0;
  while (time < 10 * CONSENSUS && lease.renewals.expired([id], time).length === 0) time++;
  return time;
}

describe('A node without the token asks for a renewal', () => {
  it('again after a quarter of the interval, if it has received no grant', () => {
    const node = new LoneLease();
    expectCase('the first time', ask(node, FIRST), [2, 3]);
    expectCase('too early', ask(node, FIRST + REPETITION - 1), []);
    expectCase('the repetition', ask(node, FIRST + REPETITION), [2, 3]);
  });

  for (const [rule, others, interval] of [
    ['the join timeout in a small ring', 1, INTERVAL],
    ['10 ms for each other node', 4, 4 * 10],
    [
      'a share of the consensus timeout that grows with the square of the nodes',
      28,
      CONSENSUS * (28 / 40) ** 2,
    ],
    ['at most half of the consensus timeout', 29, CONSENSUS / 2],
  ] as const)
    it(`when the last grant is an interval old, which is ${rule}`, () => {
      const ids = Array.from({ length: others }, (_, i) => 2 + i);
      const asksAfter = (age: number): NodeId[] => {
        const node = new LoneLease([1, ...ids]);
        node.granting = ids;
        ask(node, 0, ids);
        return ask(node, age, ids);
      };
      expectCase('a younger grant', asksAfter(interval - 1), []);
      expectCase('a grant of that age', asksAfter(interval), ids);
    });

  it('only if every node of the round answers renewals', () => {
    const areSupported = (ignoring: NodeId): boolean => {
      const { r, lease } = new LoneLease();
      r.peers.ignoresRenewals.record(ignoring, true);
      return lease.renewals.areSupported;
    };
    expectCase('a member ignores them', areSupported(2), false);
    expectCase('a node outside the round ignores them', areSupported(4), true);
  });
});

describe('A grant', () => {
  const LAST = FIRST + INTERVAL;

  /** Returns a node that has sent renewals at `FIRST` and at `LAST`. */
  function asking(): LoneLease {
    const node = new LoneLease();
    for (const time of [FIRST, LAST]) ask(node, time);
    return node;
  }

  function granted(node: LoneLease, askedAt: number, milliseconds = CONSENSUS, from: NodeId = 2): LoneLease {
    node.lease.renewals.grantReceived(from, { askedAt, milliseconds });
    return node;
  }

  it('counts from the time of its renewal, for no longer than the consensus timeout', () => {
    expectCase('a short grant', expiry(granted(asking(), FIRST, CONSENSUS - 1)), FIRST + CONSENSUS - 1);
    expectCase('a long grant', expiry(granted(asking(), FIRST, CONSENSUS + 1)), FIRST + CONSENSUS);
  });

  it('counts only if its time lies between the first and the last renewal', () => {
    expectCase('before the first', expiry(granted(asking(), FIRST - 1)), 0);
    expectCase('the first', expiry(granted(asking(), FIRST)), FIRST + CONSENSUS);
    expectCase('the last', expiry(granted(asking(), LAST)), LAST + CONSENSUS);
    expectCase('after the last', expiry(granted(asking(), LAST + 1)), 0);
  });

  it('does not replace the grant of a later renewal', () =>
    assert.equal(expiry(granted(granted(asking(), LAST), FIRST)), LAST + CONSENSUS));

  it('does not count if its sender takes no part in the round', () =>
    assert.equal(expiry(granted(asking(), FIRST, CONSENSUS, 4), 4), 0));

  it('is discarded once its sender is no longer asked', () => {
    const node = granted(granted(asking(), LAST), LAST, CONSENSUS, 3);
    ask(node, LAST, [3]);
    expectCase('the node that is no longer asked', expiry(node, 2), 0);
    expectCase('the other node', expiry(node, 3), LAST + CONSENSUS);
  });

  it('is discarded at the end of the round, even if it arrives afterwards', () => {
    const node = granted(asking(), FIRST);
    node.lease.renewals.clear();
    expectCase('a grant that had arrived', expiry(node), 0);
    expectCase('a grant that was in transit', expiry(granted(node, LAST)), 0);
  });
});
