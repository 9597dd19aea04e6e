import assert from 'node:assert/strict';
import { serviceBugs } from './bugs/service.js';
import type { Found } from './programs/service.js';
import { withPlanted } from './with-planted.js';

const program = new URL('programs/service.js', import.meta.url);
/** The first few find most of these bugs. */
const SEEDS = 300;

describe('The service campaign', function () {
  this.timeout(1_200_000);

  for (const { name, rules } of serviceBugs)
    it(`finds ${name}`, async () => {
      const found = await withPlanted<Found | null>(name, program, SEEDS, 1_000_000);
      assert.ok(found !== null && rules.includes(found.rule), JSON.stringify(found));
    });
});
