import assert from 'node:assert/strict';
import { CpgProgram, cluster, type SimulatedCluster } from '@coterie/testkit';
import { get, metrics, observedCluster, PORT } from './scrape.js';

const nobody = (nodes: SimulatedCluster, port = PORT) =>
  assert.rejects(nodes.node(1).http.get(port, '/livez'), RangeError);

describe('the section metrics', () => {
  it('turns the answers on and off with a reload', async () => {
    const nodes = cluster({ nodes: 1, plugins: [metrics] });
    nodes.start();
    await nodes.settled();
    await nobody(nodes);
    nodes.reload({ metrics: {} });
    await nodes.run(10);
    assert.equal((await get(nodes, 1, '/livez')).status, 200);
  });

  it('moves the answers to another address with a reload', async () => {
    const nodes = await observedCluster({ nodes: 1 });
    assert.equal((await get(nodes, 1, '/livez')).status, 200);
    nodes.reload({ metrics: { listen: '[::1]:9865' } });
    await nodes.run(10);
    await nobody(nodes);
    const asked = nodes.node(1).http.get(9865, '/livez');
    await nodes.run(10);
    assert.equal((await asked).status, 200);
  });

  it('warns if other machines can reach the address', async () => {
    for (const [listen, warnings] of [
      ['127.0.0.2:9864', 0],
      ['0.0.0.0:9864', 1],
      ['node-1.example:9864', 1],
    ] as const) {
      const nodes = await observedCluster({ nodes: 1, config: { metrics: { listen } } });
      const warned = nodes.node(1).log.filter((line) => line.includes('COTERIE_W_METRICS_EXPOSED'));
      assert.equal(warned.length, warnings, listen);
    }
  });

  it('refuses an address without a port, and says what is wanted', () => {
    for (const listen of ['127.0.0.1', '127.0.0.1:0', '127.0.0.1:65536', '::1:9864', '1.2.3:80', 'a b:80'])
      assert.throws(
        () => cluster({ nodes: 1, plugins: [metrics], config: { metrics: { listen } } }).start(),
        /metrics\.listen is .*; it must be an IP address or a host name, a colon and a port/,
        listen,
      );
  });
});

describe('a node whose port for metrics is taken', () => {
  it('joins the ring, warns once, and answers when the port is free', async () => {
    const nodes = cluster({ nodes: 1, plugins: [metrics], config: { metrics: {} } });
    nodes.start();
    const node = nodes.node(1);
    const other = await node.http.listen({ host: '127.0.0.1', port: PORT }, () => assert.fail('nobody asks'));
    await nodes.settled();
    await nodes.run(60_000);
    const warned = node.log.filter((line) => line.includes('COTERIE_W_METRICS_ADDRESS'));
    assert.equal(warned.length, 1, node.log.join('\n'));
    await other.close();
    await nodes.run(11_000);
    assert.equal((await get(nodes, 1, '/livez')).status, 200);
  });
});

describe('a node that cannot resolve the address for metrics yet', () => {
  it('joins the ring', async () => {
    const nodes = cluster({ nodes: 2, plugins: [metrics], config: { metrics: {} } });
    nodes.start();
    let asked = false;
    nodes.node(1).http.listen = () => {
      asked = true;
      return new Promise(() => undefined);
    };
    await nodes.settled();
    assert.ok(asked);
    assert.equal(nodes.node(1).view?.members.length, 2);
  });
});

describe('the health checks', () => {
  const checks = async (nodes: SimulatedCluster) => {
    const answers = [];
    for (const url of ['/livez', '/readyz', '/readyz?quorate']) answers.push(await get(nodes, 1, url));
    return answers.map(({ status, body }) => `${status} ${body.trimEnd()}`);
  };

  it('tell a node without quorum from one that works', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    assert.deepEqual(await checks(nodes), ['200 alive', '200 ready', '200 ready']);
    nodes.partition([1], [2, 3]);
    await nodes.settled();
    const noQuorum = '503 not ready: this part of the cluster has no quorum';
    assert.deepEqual(await checks(nodes), ['200 alive', '200 ready', noQuorum]);
  });

  it('name the node that a stalled ring waits for, as the metrics do', async () => {
    const nodes = await observedCluster({ nodes: 2 });
    assert.match((await get(nodes, 1, '/metrics')).body, /^coterie_ring_stalled_seconds 0$/m);
    nodes.network.losses.push({ rate: 1, to: 2, kinds: ['message'] });
    new CpgProgram(nodes, nodes.node(1), 'group', 1000);
    await nodes.run(3000);
    assert.match((await checks(nodes))[1]!, /^503 .*is stalled: it waits for node 2 to receive/);
    const { body } = await get(nodes, 1, '/metrics');
    assert.match(body, /^coterie_ring_stalled_seconds [23]/m);
    assert.match(body, /^coterie_ring_waiting_for\{node_id="2",cause="receive"\} 1$/m);
  });

  it('say that the nodes look for a new ring', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    nodes.crash(3);
    await nodes.runUntil(() => nodes.node(1).state === 'gather');
    const searching = '503 not ready: a new ring is forming (gather)';
    assert.deepEqual(await checks(nodes), ['200 alive', searching, searching]);
  });

  it('name the paths that there are', async () => {
    const { status, body } = await get(await observedCluster({ nodes: 1 }), 1, '/');
    assert.equal(status, 404);
    assert.match(body, /\/metrics, \/livez, \/readyz/);
  });
});
