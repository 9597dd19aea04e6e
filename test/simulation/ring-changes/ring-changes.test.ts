import assert from 'node:assert/strict';
import { oneIn } from '@coterie/test-support';
import { CAUSES, EPISODES } from './episodes.js';
import { runEpisode } from './run.js';

/** A run tests one in so many episodes. The number is prime, so that the share has every value of each dimension. */
const SHARE = 23;

describe('A fault at any step of a ring change', function () {
  this.timeout(3_600_000);

  for (const cause of CAUSES)
    it(`leaves no quorum, lease or lock on a node that the others continue without: ${cause}`, async () => {
      const failures: string[] = [];
      for (const episode of oneIn(SHARE, EPISODES).filter((each) => each.cause === cause)) {
        const violations = await runEpisode(episode).catch((error: unknown) => [String(error)]);
        if (violations.length > 0) failures.push(`${JSON.stringify(episode)}\n  ${violations.join('\n  ')}`);
      }
      assert.equal(
        failures.length,
        0,
        `${failures.length} episodes fail:\n${failures.slice(0, 10).join('\n')}`,
      );
    });
});
