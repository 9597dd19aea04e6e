import assert from 'node:assert/strict';
import { previousRelease } from '@coterie/test-support/projects/releases';
import { hasOldSdk, isTooOld, OLDEST_RELEASE } from '../dist/oldest-release.js';

describe('The oldest supported release', () => {
  it('is the one from which the tests upgrade', () => {
    assert.equal(OLDEST_RELEASE, previousRelease.name);
  });

  it('is compared by numbers and not as text', () => {
    for (const release of ['0.0.10', '0.1.0', '0.1.9', '0.1.10', `${OLDEST_RELEASE}-rc.1`])
      assert.equal(isTooOld(release), true, release);
    for (const release of [OLDEST_RELEASE, '0.1.80', '0.2.0', '1.0.0'])
      assert.equal(isTooOld(release), false, release);
  });

  it('is later than a release without a name, but not than one whose name is no version', () => {
    assert.deepEqual([undefined, '', 'of unknown version'].map(isTooOld), [true, false, false]);
  });

  it("is recognised in a bundled SDK by its tracker's last epoch, even if that is 0", () => {
    const custodians = [{}, { node: {} }, { node: { lastEpoch: 0 } }];
    assert.deepEqual((custodians as never[]).map(hasOldSdk), [true, true, false]);
  });
});
