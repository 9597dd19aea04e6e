import assert from 'node:assert/strict';
import { plugin } from '@coterie/engine-history';
import { reportProblem, value, type NodeId } from '@coterie/sdk';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const DOWN = { what: 'It is down.', hint: 'Mend it.' };
const KEY = 'runtime.peers.2.problem.http.listener';

async function started(): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: [{ name: 'history', plugin }] });
  c.start();
  await c.settled();
  return c;
}

function report(c: SimulatedCluster, problem: typeof DOWN | undefined): Promise<void> {
  reportProblem(c.node(2).executive.database, 'http', 'listener', problem);
  return c.run(2000);
}

function peerKeys(c: SimulatedCluster, node: NodeId): string[] {
  return c.node(node).executive.database.keys('runtime.peers.');
}

describe('the problems of a node', () => {
  it('reach the other members, and end there too', async () => {
    const c = await started();
    await report(c, DOWN);
    assert.deepEqual(
      c.ids.map((id) => peerKeys(c, id)),
      [[KEY], [], [KEY]],
    );
    assert.equal(c.node(1).executive.database.get(KEY)?.value, 'It is down.\nMend it.');
    await report(c, undefined);
    assert.deepEqual(peerKeys(c, 1), []);
  });

  it('reach a node that joins later, and end with their node', async () => {
    const c = await started();
    await report(c, DOWN);
    c.restart(3);
    await c.run(5000);
    assert.deepEqual(peerKeys(c, 3), [KEY]);
    c.restart(2);
    await c.run(5000);
    assert.deepEqual([peerKeys(c, 1), peerKeys(c, 3)], [[], []]);
  });

  it('include a suspended engine, and no other keys', async () => {
    const c = await started();
    const { database } = c.node(2).executive;
    database.set('runtime.services.shop.held', value.string('it threw'));
    database.set('runtime.services.shop.voters', value.string('1 2 3'));
    await c.run(2000);
    assert.deepEqual(peerKeys(c, 1), ['runtime.peers.2.services.shop.held']);
  });

  it('cost no message while there are none', async () => {
    const c = await started();
    await c.run(100);
    const before = c.trace.events.length;
    await c.run(5000);
    assert.deepEqual(
      c.trace.events.slice(before).filter(({ kind }) => kind === 'originate'),
      [],
    );
  });
});

describe("the versions of a node's plugins", () => {
  const VERSION = 'runtime.peers.2.plugins.shop.version';
  /** Publishes a plugin as a daemon does before it starts. Only one that runs has an order. */
  const install = (c: SimulatedCluster, name: string, version: string, runs = true): void => {
    const { database } = c.node(2).executive;
    database.set(`runtime.plugins.${name}.version`, value.string(version));
    if (runs) database.set(`runtime.plugins.${name}.order`, value.u32(1));
  };

  it('reach the other members with each ring, outlast a problem, and end with their node', async () => {
    const c = await started();
    install(c, 'shop', '1.0.0');
    install(c, 'disabled', '1.0.0', false);
    c.restart(3);
    await c.settled();
    await c.run(100);
    assert.deepEqual(
      c.ids.map((id) => peerKeys(c, id)),
      [[VERSION], [], [VERSION]],
    );
    await report(c, DOWN);
    await report(c, undefined);
    assert.equal(c.node(3).executive.database.get(VERSION)?.value, '1.0.0');
    c.crash(2);
    await c.run(20_000);
    assert.deepEqual(peerKeys(c, 1), []);
  });

  it('arrive although the node has more problems than a message holds', async () => {
    const c = await started();
    install(c, 'shop', '1.0.0');
    for (let i = 0; i < 150; i++) reportProblem(c.node(2).executive.database, 'http', `kind${i}`, DOWN);
    await c.run(2000);
    assert.deepEqual([peerKeys(c, 1).length, peerKeys(c, 1).includes(VERSION)], [101, true]);
  });
});
