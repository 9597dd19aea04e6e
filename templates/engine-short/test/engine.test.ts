import assert from 'node:assert/strict';
import { cluster } from '@coterie/testkit';
import { __variable__ } from '__package__';

describe('__name__', function () {
  this.timeout(60_000);

  it('enforces a shared limit that survives a crash and resets when the window ends', async () => {
    const c = cluster({ nodes: 3, plugins: [__variable__] });
    c.start();
    await c.settled();
    assert.equal(await c.use(__variable__, 1).take('ann', 1, 60_000), true);
    c.crash(1);
    assert.equal(await c.use(__variable__, 2).take('ann', 1, 60_000), false);
    await c.run(60_000);
    assert.equal(await c.use(__variable__, 3).take('ann', 1, 60_000), true);
  });
});
