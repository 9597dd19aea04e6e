import assert from 'node:assert/strict';
import { knetBugs } from './bugs.js';
import { readFound } from './found.js';
import { search } from './search.js';

/**
 * Whatever changes the packets that nodes send or the faults that are drawn gives every seed another schedule. A few more are tried
 * then, and not all bugs have to be found; `planted/knet/hunt.js` looks for all.
 */
const MORE = 2;
const FEWEST = 10;

describe('Random schedules over the transport knet', function () {
  this.timeout(300_000);
  const known = readFound();

  it('have found each bug that is planted there', () => {
    assert.deepEqual(
      knetBugs.map(({ name }) => name),
      Object.keys(known),
    );
  });

  it(`find at least ${FEWEST} of them again`, async () => {
    const lost: string[] = [];
    for (const bug of knetBugs) {
      const { seed } = known[bug.name]!;
      if ((await search(bug, seed, 1 + MORE)) === undefined) lost.push(bug.name);
    }
    assert.ok(knetBugs.length - lost.length >= FEWEST, `not found: ${lost.join(' ')}`);
  });

  it('find nothing with the same seeds where nothing is planted', async () => {
    for (const seed of new Set(Object.values(known).map(({ seed }) => seed)))
      assert.equal(await search(undefined, seed, 1), undefined);
  });
});
