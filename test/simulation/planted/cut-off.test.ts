import assert from 'node:assert/strict';
import type { ScriptName } from './programs/cut-off.js';
import { withPlanted } from './with-planted.js';

const program = new URL('programs/cut-off.js', import.meta.url);
const campaign = new URL('programs/resignations.js', import.meta.url);
const SEEDS = 100;

const trials: readonly (readonly [bug: string | undefined, script: ScriptName])[] = [
  [undefined, 'mute'],
  [undefined, 'earlyGather'],
  ['lease-never-ends', 'mute'],
  ['lease-from-last-token', 'mute'],
  ['lease-not-awaited', 'earlyGather'],
];

describe('Property Q8', function () {
  this.timeout(300_000);

  for (const [bug, script] of trials) {
    it(`${bug === undefined ? 'holds' : `finds ${bug}`} in the schedule ${script}`, async () => {
      assert.deepEqual(await withPlanted(bug, program, script), bug === undefined ? [] : ['Q8']);
    });
  }

  it(`holds in ${SEEDS} seeds of resignations, merges and deaths`, async () => {
    assert.equal(await withPlanted(undefined, campaign, SEEDS), null);
  });

  for (const bug of ['early-evictions-forgotten', 'adopted-evictions-forgotten'])
    it(`finds ${bug} in these seeds`, async () => {
      const found = await withPlanted<{ properties: string[] } | null>(bug, campaign, SEEDS);
      assert.deepEqual(found?.properties, ['Q8']);
    });
});
