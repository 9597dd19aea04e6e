import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { CsError } from '@coterie/sdk';
import { cluster, pluginIn, type SimulatedCluster } from '@coterie/testkit';
import { Line, SERVICE, Text, __Name__Engine } from '__package__';

const plugin = await pluginIn(fileURLToPath(new URL('..', import.meta.url)));

describe('__name__', () => {
  it('stores the same lines in the same order on all nodes', async () => {
    const c = await started();
    for (const id of [1, 2, 3]) c.node(id).connect(SERVICE).request(0, Text, { text: `from ${id}` });
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => texts(c, id).length === 3)));
    assert.deepEqual(texts(c, 2), texts(c, 1));
    assert.deepEqual(texts(c, 3), texts(c, 1));
  });

  it('sends new lines to programs on other nodes', async () => {
    const c = await started();
    const heard: string[] = [];
    c.node(3).connect(SERVICE).onFrame = ({ kind, body }) => {
      const line = Line.decode(body, 0, body.byteLength);
      if (kind === 'event' && line.ok) heard.push(line.value.text);
    };
    c.node(1).connect(SERVICE).request(0, Text, { text: 'hello' });
    assert.ok(await c.runUntil(() => heard.length === 1));
    assert.deepEqual(heard, ['hello']);
  });

  it('accepts lines only with quorum, and copies them to all nodes when a partition heals', async () => {
    const c = await started();
    c.partition([1], [2, 3]);
    await c.settled();
    const answers: number[] = [];
    const alone = c.node(1).connect(SERVICE);
    alone.onFrame = ({ error }) => answers.push(error);
    alone.request(0, Text, { text: 'alone' });
    c.node(2).connect(SERVICE).request(0, Text, { text: 'together' });
    assert.ok(await c.runUntil(() => answers.length === 1 && texts(c, 3).length === 1));
    assert.deepEqual(answers, [CsError.TRY_AGAIN]);
    c.heal();
    await c.settled();
    for (const id of [1, 2, 3]) assert.deepEqual(texts(c, id), ['together']);
  });

  it('keeps the configured number of lines', async () => {
    const c = await started({ keep: 2 });
    const program = c.node(1).connect(SERVICE);
    for (const text of ['one', 'two', 'three']) program.request(0, Text, { text });
    assert.ok(await c.runUntil(() => c.node(2).engine(__Name__Engine).board.said === 3));
    assert.deepEqual(texts(c, 2), ['two', 'three']);
  });
});

/** Starts three nodes and waits until they have formed a ring. Time is simulated, so every run behaves the same. */
async function started(settings = {}): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: [plugin], config: { '__name__': settings } });
  c.start();
  await c.settled();
  return c;
}

function texts(c: SimulatedCluster, id: number): string[] {
  return c.node(id).engine(__Name__Engine).board.lines.map(({ text }) => text);
}
