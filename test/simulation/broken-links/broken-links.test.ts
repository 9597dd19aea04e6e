import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { oneIn } from '@coterie/test-support';
import { outcomeOf, PINS, rankOf, SERIES } from './outcome.js';
import { majorityCliques, nameOf, topologies } from './topology.js';

/** Of 30 token timeouts, the detection of the fault takes three, and each of three retries up to two. */
const MIN_WRITING = 21;
/** The token timeouts of one retry, which may fall inside one run and outside another. */
const RETRY = 1.5;

/**
 * Here a release happens to route the token around a link that remains broken, and so keeps more nodes. Whether it
 * does depends on whose consensus timeout expires first.
 */
const SMALLER_THAN_RELEASED: Readonly<Record<string, readonly string[]>> = {
  'vvvvn running': ['1-2 3-5'],
  'vvvnn running': ['1-3 1-4 1-5 3-5', '1-2 1-4 1-5 4-5', '1-3 2-3 4-5'],
  'vvnnn running': ['2-3 2-5 3-4 3-5'],
};
/** Here each retry also loses a commit token, which is sent just before the joins of further nodes arrive. */
const SLOWER_THAN_RELEASED: typeof SMALLER_THAN_RELEASED = {
  'vvvnn running': ['1-3 2-4 2-5 3-5 4-5'],
  'vnnnn running': ['1-3 1-4 2-3 2-5 3-5 4-5'],
};

describe('With any broken links that leave a majority of the voters (v) connected', function () {
  this.timeout(600_000);
  const pins = JSON.parse(readFileSync(PINS, 'utf8')) as Record<string, string>;

  for (const [roles, onset] of oneIn(5, SERIES)) {
    const series = `${roles} ${onset}`;
    it(`${series}: the best ring writes steadily, and as much as in 0.1.3 and 0.1.4`, () => {
      const released = pins[series]!.split(' ').map((pin) => pin.split('/').map(Number) as [number, number]);
      const problems: string[] = [];
      const slower: string[] = [];
      const smaller: string[] = [];
      for (const [i, topology] of topologies(roles).entries()) {
        const { writing, downtime, rank } = outcomeOf(topology, onset, i + 1);
        const [releasedDowntime, releasedRank] = released[i]!;
        const best = Math.max(...majorityCliques(topology).map((ring) => rankOf(topology, ring)));
        const name = nameOf(topology);
        if (writing < MIN_WRITING) problems.push(`${name}: writes in ${writing} token timeouts`);
        // At a start, the first ring with the majority stays.
        if (onset === 'running' && rank < best) problems.push(`${name}: rank ${rank} instead of ${best}`);
        if (downtime > releasedDowntime + RETRY) slower.push(name);
        if (rank < releasedRank) smaller.push(name);
      }
      assert.deepEqual(
        { problems, slower, smaller },
        {
          problems: [],
          slower: SLOWER_THAN_RELEASED[series] ?? [],
          smaller: SMALLER_THAN_RELEASED[series] ?? [],
        },
      );
    });
  }

  it('the slower topology of vvvnn is as available as in those releases with 60 other seeds', () => {
    const all = topologies('vvvnn');
    const index = all.findIndex((each) => nameOf(each) === SLOWER_THAN_RELEASED['vvvnn running']![0]);
    const released = parseFloat(pins['vvvnn running']!.split(' ')[index]!);
    for (let seed = 5000; seed < 5060; seed++) {
      const { downtime } = outcomeOf(all[index]!, 'running', seed);
      assert.ok(downtime <= released + RETRY, `seed ${seed}: ${downtime} instead of ${released}`);
    }
  });
});
