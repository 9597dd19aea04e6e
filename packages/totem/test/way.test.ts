import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { WayFinder } from '../dist/ring/way.js';

/** Hops that lose every commit token. */
type Broken = readonly (readonly [from: NodeId, to: NodeId])[];

/** Proposes rings of these members until a commit token comes round. @returns the ways tried, or who is apart */
function propose(finder: WayFinder, members: readonly NodeId[], broken: Broken, attempts = 6): string[] {
  const ways: string[] = [];
  let taken: (member: NodeId) => boolean = () => true;
  while (ways.length < attempts) {
    const { way, apart } = finder.choose(members, taken);
    if (way === undefined) return [...ways, `not ${apart.join('-')}`];
    ways.push(way.join(' '));
    const lost = way.findIndex((from, i) => {
      const to = way[(i + 1) % way.length];
      return broken.some((hop) => hop[0] === from && hop[1] === to);
    });
    if (lost < 0) {
      finder.cameRound(way);
      return ways;
    }
    taken = (member) => way.indexOf(member) <= lost;
  }
  return ways;
}

describe('the way of the token', () => {
  const cases: [what: string, members: NodeId[], broken: Broken, ways: string[]][] = [
    ['is ascending at first', [1, 2, 3, 4], [], ['1 2 3 4']],
    ['avoids a hop that has lost a commit token', [1, 2, 3], [[1, 2]], ['1 2 3', '1 3 2']],
    ['avoids the hop back to the representative', [1, 2, 3, 4], [[4, 1]], ['1 2 3 4', '1 2 4 3']],
    [
      'does not go the other way over a broken connection if it need not',
      [1, 2, 3, 4],
      [
        [3, 4],
        [4, 3],
      ],
      ['1 2 3 4', '1 3 2 4'],
    ],
    [
      'avoids several, and is ascending at every second attempt',
      [1, 2, 3, 4, 5],
      [
        [1, 2],
        [3, 2],
      ],
      ['1 2 3 4 5', '1 3 2 4 5', '1 2 3 4 5', '1 3 4 2 5'],
    ],
    [
      'is not there if two of three do not reach each other',
      [1, 2, 3],
      [
        [2, 3],
        [3, 2],
      ],
      ['1 2 3', '1 3 2', 'not 2-3'],
    ],
  ];
  for (const [what, members, broken, ways] of cases) {
    it(what, () => assert.deepEqual(propose(new WayFinder(), members, broken), ways));
  }

  it('stays the one that works, and is ascending again when that works', () => {
    const finder = new WayFinder();
    propose(finder, [1, 2, 3, 4], [[2, 3]]);
    assert.deepEqual(propose(finder, [1, 2, 3, 4], [[2, 3]]), ['1 2 4 3']);
    // A node that refuses other ways has joined, and the connection works again.
    assert.deepEqual(propose(finder, [1, 2, 3, 4], [[2, 4]]), ['1 2 4 3', '1 2 3 4']);
    assert.deepEqual(propose(finder, [1, 2, 3, 4], []), ['1 2 3 4']);
  });

  it('does not blame a connection for a member that has failed', () => {
    const finder = new WayFinder();
    finder.choose([1, 2, 3, 4], () => true);
    assert.deepEqual(
      finder.choose([1, 2, 4], (member) => member < 3),
      { way: [1, 2, 4] },
    );
  });

  it('is found for the largest ring, whatever is broken', () => {
    const members = Array.from({ length: 384 }, (_, i) => i + 1);
    for (const broken of [[[384, 1]], [[200, 201]], [[1, 2]]] as const)
      assert.equal(propose(new WayFinder(), members, broken).length, 2);
  });
});
