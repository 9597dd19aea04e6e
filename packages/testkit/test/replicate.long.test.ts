import assert from 'node:assert/strict';
import { ServiceEngine, definePlugin, raw, replicate } from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import { Prng, cluster, type SimulatedCluster } from '@coterie/testkit';
import { SERVICE, engine, say, started, texts } from './journal.js';

/** How often each node that is up has taken over a state. */
function restored(c: SimulatedCluster): number[] {
  return c.nodes.map(({ id }) => engine(c, id).restored);
}

describe('the strategy replicate', () => {
  it('gives a node that starts what the others have, whatever its id', async () => {
    const c = await started({ nodes: 2 });
    const [, before] = restored(c);
    await say(c, 2, 'a');
    c.crash(1);
    await c.settled();
    await say(c, 2, 'b');
    c.start(1);
    await c.settled();
    assert.deepEqual(texts(c), ['ab']);
    assert.deepEqual(restored(c), [1, before]);
  });

  it('prefers the larger side, then the one with the lowest id', async () => {
    const c = await started({ nodes: 5 });
    c.partition([1, 2], [3, 4, 5]);
    await c.settled();
    await say(c, 1, 'small');
    await say(c, 3, 'large');
    c.heal();
    await c.settled();
    assert.deepEqual(texts(c), ['large']);
    c.partition([1, 4], [2, 5], [3]);
    await c.settled();
    for (const id of [1, 2, 3]) await say(c, id, ` and ${id}`);
    c.heal();
    await c.settled();
    assert.deepEqual(texts(c), ['large and 1']);
  });

  it('prefers the side that was quorate last, if it has no more nodes than the other', async () => {
    const c = await started({
      nodes: 4,
      config: { quorum: { auto_tie_breaker: 1, auto_tie_breaker_node: 'highest' } },
    });
    c.partition([1, 2], [3, 4]);
    await c.settled();
    await say(c, 1, 'without');
    await say(c, 3, 'quorate');
    c.heal();
    await c.settled();
    assert.deepEqual(texts(c), ['quorate']);
  });

  it('remembers that a state had quorum, also on a node that has got it without', async () => {
    const c = await started({ nodes: 5 });
    await say(c, 1, 'a');
    c.partition([1, 2, 3, 4], [5]);
    await c.settled();
    await say(c, 1, 'b');
    c.crash(1);
    c.partition([1, 2], [3, 4], [5]);
    c.start(1);
    await c.settled();
    c.partition([1, 5], [2], [3, 4]);
    await c.settled();
    assert.equal(Buffer.from(engine(c, 5).bytes).toString(), 'ab');
  });

  it('sends nothing when nobody new comes', async () => {
    const c = await started({ nodes: 3 });
    await say(c, 1, 'a');
    const before = restored(c);
    c.crash(3);
    await c.settled();
    await say(c, 2, 'b');
    assert.deepEqual(restored(c), before.slice(0, 2));
    assert.deepEqual(texts(c), ['ab']);
  });

  it('carries a state of many packets over a bad network', async () => {
    const c = await started({ nodes: 3 });
    const large = 'x'.repeat(100_000);
    for (let i = 0; i < 10; i++) await say(c, 2, large);
    c.network.losses.push({ rate: 0.02 });
    c.crash(1);
    await c.settled();
    c.start(1);
    await c.settled(600_000);
    assert.equal(engine(c, 1).bytes.length, 1_000_000);
    assert.equal(texts(c).length, 1);
  });

  it('logs a snapshot that cannot be restored, and continues', async () => {
    @ServiceEngine({ name: 'broken', service: SERVICE })
    class BrokenEngine {
      readonly sync = replicate(raw, {
        snapshot: () => new Uint8Array(10),
        restore: () => {
          throw new Error('made up');
        },
      });
    }
    const c = cluster({
      nodes: 2,
      plugins: [{ name: 'broken', plugin: definePlugin({ engines: [BrokenEngine] }) }],
    });
    c.start();
    await c.settled();
    assert.ok(
      c.nodes.some(({ log }) => log.some((line) => /sync.activate threw: Error: made up/.test(line))),
    );
  });

  explore('makes members agree whatever happens meanwhile', 4, async (seed) => {
    const c = await started({ nodes: 4, seed });
    const random = new Prng(seed);
    for (let step = 0; step < 8; step++) {
      const { nodes } = c;
      const { id } = random.pick(nodes);
      if (random.chance(0.2) && nodes.length > 1) c.crash(id);
      else if (random.chance(0.4)) c.partition([1, random.pick([2, 3])], [4, random.pick([2, 3])]);
      else c.heal();
      for (const down of c.ids) if (c.alive(down) === undefined && random.chance(0.5)) c.start(down);
      for (const node of c.nodes) {
        const client = node.connect(SERVICE);
        if (client.connected) client.request(0, raw, Buffer.from(`${node.id}${step} `));
      }
      // Some changes come while the one before is still being synchronised.
      await c.run(random.pick([20, 300, 1000, 2300, 2500, 3500]));
    }
    c.heal();
    for (const down of c.ids) if (c.alive(down) === undefined) c.start(down);
    // After a short fault the ring looks stable until it misses the token.
    await c.run(3000);
    await c.settled();
    await c.run(100);
    assert.equal(texts(c).length, 1, `seed ${seed}\n${texts(c).join('\n')}`);
  });
});
