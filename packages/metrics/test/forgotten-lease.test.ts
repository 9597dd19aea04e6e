import assert from 'node:assert/strict';
import { cluster } from '@coterie/testkit';
import { get, metrics } from './scrape.js';

describe('The readiness of nodes that have just started while a voter is absent', () => {
  it('fails from the moment they have quorum until the lease of that voter has ended', async () => {
    const nodes = cluster({
      nodes: 3,
      plugins: [metrics],
      config: { metrics: {}, totem: { token: 10_000 } },
    });
    nodes.start(1);
    await nodes.run(1000);
    assert.equal((await get(nodes, 1, '/readyz')).status, 200);
    nodes.start(2);
    await nodes.run(2000);
    assert.match(String((await get(nodes, 1, '/readyz')).body), /^not ready: .*lease of an absent node/);
    await nodes.run(25_000);
    assert.equal((await get(nodes, 1, '/readyz')).status, 200);
  });
});
