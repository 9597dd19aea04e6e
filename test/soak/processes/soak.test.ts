import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { HOSTS } from '@coterie/test-support/members/deployment';
import { MEASURES } from '../measures.js';
import { soak } from '../soak.js';

describe('A short soak', function () {
  this.timeout(600_000);

  it('does every kind of work across restarts, keeps the invariants, and takes every measure', async () => {
    const hosts = rotate('soak', HOSTS);
    const { clusters, samples } = await soak({ hosts, seconds: 35, rate: 1, restartSeconds: 10, periods: 1 });
    assert.equal(clusters.length, hosts.length);
    for (const { host, violations, restarts, ringChanges } of clusters) {
      assert.deepEqual(violations, [], host);
      const recorded = new Set(ringChanges.flatMap(({ restart }) => restart ?? [])).size;
      const summary = `${host}s: ${restarts} restarts, ${JSON.stringify(ringChanges)}`;
      assert.ok(restarts > 0 && ringChanges.length >= restarts && recorded > 0, summary);
      const last = samples.findLast(({ subject }) => subject === `${host} 1`)!;
      assert.deepEqual(
        Object.keys(MEASURES).filter((measure) => !(measure in last)),
        [],
        host,
      );
    }
  });
});
