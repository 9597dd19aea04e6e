import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { cluster, type ClusterOptions } from '@coterie/testkit';

async function used(options: ClusterOptions): Promise<WeakRef<object>> {
  const world = cluster(options);
  world.start();
  await world.settled();
  return new WeakRef(world.node(1).process);
}

describe('Simulated clusters that are no longer used', function () {
  this.timeout(60_000);

  it('are freed, so that a campaign does not run out of memory', async () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as () => void;
    const all: WeakRef<object>[] = [];
    for (let i = 0; i < 4; i++)
      all.push(await used({ nodes: 2 }), await used({ nodes: 2, transport: 'knet' }));
    await setImmediate();
    collect();
    // V8's caches may still have the last ones.
    assert.ok(all.filter((one) => one.deref() === undefined).length >= all.length / 2);
  });
});
