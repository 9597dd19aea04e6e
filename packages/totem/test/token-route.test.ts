import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { RouteFinder } from '../dist/ring/token-route.js';

/** Hops that lose every commit token. */
type Broken = readonly (readonly [from: NodeId, to: NodeId])[];

/** Proposes rings of these members until a commit token comes round. @returns the routes tried, or who is apart */
function propose(finder: RouteFinder, members: readonly NodeId[], broken: Broken, attempts = 6): string[] {
  const routes: string[] = [];
  let taken: (member: NodeId) => boolean = () => true;
  while (routes.length < attempts) {
    const { route, brokenHop } = finder.choose(members, taken);
    if (route === undefined) return [...routes, `not ${brokenHop?.join('-')}`];
    routes.push(route.join(' '));
    const lost = route.findIndex((from, i) => {
      const to = route[(i + 1) % route.length];
      return broken.some((hop) => hop[0] === from && hop[1] === to);
    });
    if (lost < 0) {
      finder.completed(route);
      return routes;
    }
    taken = (member) => route.indexOf(member) <= lost;
  }
  return routes;
}

describe('the route of the token', () => {
  const cases: [what: string, members: NodeId[], broken: Broken, routes: string[]][] = [
    ['is ascending at first', [1, 2, 3, 4], [], ['1 2 3 4']],
    ['avoids a hop that has lost a commit token', [1, 2, 3], [[1, 2]], ['1 2 3', '1 3 2']],
    ['avoids the hop back to the representative', [1, 2, 3, 4], [[4, 1]], ['1 2 3 4', '1 2 4 3']],
    [
      'does not go the other route over a broken connection if it need not',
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
  for (const [what, members, broken, routes] of cases) {
    it(what, () => assert.deepEqual(propose(new RouteFinder(), members, broken), routes));
  }

  it('stays the one that works, and is ascending again when that works', () => {
    const finder = new RouteFinder();
    propose(finder, [1, 2, 3, 4], [[2, 3]]);
    assert.deepEqual(propose(finder, [1, 2, 3, 4], [[2, 3]]), ['1 2 4 3']);
    // A node that refuses other routes has joined, and the connection works again.
    assert.deepEqual(propose(finder, [1, 2, 3, 4], [[2, 4]]), ['1 2 4 3', '1 2 3 4']);
    assert.deepEqual(propose(finder, [1, 2, 3, 4], []), ['1 2 3 4']);
  });

  it('does not blame a connection for a member that has failed', () => {
    const finder = new RouteFinder();
    finder.choose([1, 2, 3, 4], () => true);
    assert.deepEqual(
      finder.choose([1, 2, 4], (member) => member < 3),
      { route: [1, 2, 4] },
    );
  });

  it('is found for the largest ring, whatever is broken', () => {
    const members = Array.from({ length: 384 }, (_, i) => i + 1);
    for (const broken of [[[384, 1]], [[200, 201]], [[1, 2]]] as const)
      assert.equal(propose(new RouteFinder(), members, broken).length, 2);
  });
});
