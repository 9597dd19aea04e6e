import assert from 'node:assert/strict';
import { ROOT } from '@coterie/test-support';
import { cluster, pluginIn } from '@coterie/testkit';
import { runDuring } from './simulated-node.js';

const METRICS_PORT = 9864;
const plugins = await Promise.all(['http', 'metrics'].map((name) => pluginIn(`${ROOT}/packages/${name}`)));

async function readinessWith(config: object): Promise<number> {
  const c = cluster({ nodes: 1, plugins, config: { metrics: {}, ...config } });
  c.start();
  await c.settled();
  await c.run(1000);
  return (await runDuring(c, () => c.node(1).http.get(METRICS_PORT, '/readyz'))).status;
}

describe('The readiness probe of a node with the HTTP plugin', () => {
  it('succeeds without an http section', async () => assert.equal(await readinessWith({}), 200));

  // A simulated node has no socket through which the server could reach its engines.
  it('fails if the configured server does not listen', async () =>
    assert.equal(await readinessWith({ http: { engines: 'shop', token_file: '/none' } }), 503));
});
