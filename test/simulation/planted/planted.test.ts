import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ROOT_URL } from '@coterie/test-support';
import { bugs } from './bugs.js';
import { plant } from './patch.js';
import type { Trial } from './programs/replay.js';
import type { Found } from './programs/search.js';
import { withPlanted } from './with-planted.js';

const packages = new URL('packages/', ROOT_URL);
const search = new URL('programs/search.js', import.meta.url);
const replay = new URL('programs/replay.js', import.meta.url);
/** Random schedules that may be tried; the first one finds most of these bugs. */
const SEEDS = 150;

describe('The planted bugs', () => {
  it('have names of their own', () => {
    const names = bugs.map(({ name }) => name);
    assert.deepEqual(
      names.filter((name, i) => names.indexOf(name) !== i),
      [],
    );
  });

  for (const bug of bugs) {
    it(`can be planted: ${bug.name}`, () => {
      const source = readFileSync(new URL(bug.file, packages), 'utf8');
      assert.notEqual(plant(bug, source), source);
    });
  }

  it('say so when they are stale', () => {
    assert.throws(() => plant(bugs[0]!, 'something else'), /stale.* 0 times/);
    assert.throws(() => plant(bugs[0]!, bugs[0]!.find.repeat(2)), /stale.* 2 times/);
  });

  it('are in the process that asks for one and in no other', async function () {
    this.timeout(600_000);
    const found = await withPlanted<Found | null>('b2-operational-ignores-joins', search, {
      from: 1,
      count: SEEDS,
    });
    assert.notEqual(found, null);
    assert.equal(await withPlanted(undefined, search, { from: found!.seed, count: 1 }), null);
  });
});

/** Of each layer some: order, safe delivery and recovery, membership, packets, synchronisation, process groups. */
const findable = [
  'b7-old-ring-forgotten',
  'b10-stops-at-gap',
  'stable-after-one-visit',
  'b2-operational-ignores-joins',
  'b11-no-room-for-second-header',
  'c2-next-message-appended',
  'f2-initialised-when-it-is-their-turn',
  'e4-own-node-departs-with-others',
];

describe('Random schedules', () => {
  it('find bugs in every layer', async function () {
    this.timeout(600_000);
    const trials = findable.map((bug): Trial => ({ bug, from: 1, count: SEEDS }));
    const findings = await withPlanted<(Found | null)[]>(undefined, replay, trials, 280_000);
    const missed = trials.filter((_, i) => findings[i] === null).map(({ bug }) => bug);
    assert.deepEqual(missed, []);
  });
});
