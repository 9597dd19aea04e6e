import assert from 'node:assert/strict';
import { raw, type NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { SERVICE, engine, say, started } from './journal.js';

function textOf(c: SimulatedCluster, id: NodeId): string {
  return Buffer.from(engine(c, id).bytes).toString();
}

async function send(c: SimulatedCluster, from: NodeId, text: string): Promise<void> {
  c.node(from).connect(SERVICE).request(0, raw, Buffer.from(text));
  assert.ok(await c.runUntil(() => textOf(c, 7).endsWith(text), 1000));
}

/** Of seven nodes, 1 and 2 miss the write "b". */
async function withLaggingNodes(): Promise<SimulatedCluster> {
  const c = await started({ nodes: 7 });
  await say(c, 7, 'a');
  for (const to of [1, 2]) c.network.losses.push({ rate: 1, to, kinds: ['message'] });
  await send(c, 4, 'b');
  assert.ok(await c.runUntil(() => textOf(c, 3) === 'ab', 1000));
  return c;
}

/** The majority goes on with "b", and so may acknowledge it. */
async function split(c: SimulatedCluster, ...minorities: NodeId[][]): Promise<void> {
  c.network.calm();
  c.partition(...minorities, [4, 5, 6, 7]);
  await c.settled();
}

describe('the last write of an epoch, when minorities merge', () => {
  it('survives a larger side that lacks it', async () => {
    const c = await withLaggingNodes();
    await split(c, [1, 2], [3]);
    assert.equal(textOf(c, 1), 'a');
    await split(c, [1, 2, 3]);
    assert.equal(textOf(c, 3), 'ab');
  });

  it('survives on a node that has got it without quorum', async () => {
    const c = await withLaggingNodes();
    await split(c, [1], [2, 3]);
    await split(c, [1, 2], [3]);
    assert.equal(textOf(c, 2), 'ab');
  });

  it('survives a side that has delivered more messages behind a gap, and without quorum', async () => {
    const c = await withLaggingNodes();
    c.network.losses.push({ rate: 1, to: 3, kinds: ['message'] });
    for (const text of 'xy') await send(c, 1, text);
    await split(c, [1, 2], [3]);
    for (const text of 'zz') await say(c, 1, text);
    assert.equal(textOf(c, 1), 'axyzz');
    await split(c, [1, 2, 3]);
    assert.equal(textOf(c, 3), 'ab');
  });
});
