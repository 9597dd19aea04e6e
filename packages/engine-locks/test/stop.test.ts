import assert from 'node:assert/strict';
import { LocksEngine } from '../dist/engine.js';
import { STOP_WAIT_MS } from '../dist/timing.js';
import { DeniedReason, LostReason } from '../dist/wire.js';
import { CsError, value } from '@coterie/sdk';
import { defineEngine, type EngineDefinition } from '@coterie/sdk/define';
import { program, started } from './cluster.js';

/** Lets a program on node 1 hold a lock, for which a program on node 2 waits. */
async function contended(...more: readonly EngineDefinition[]) {
  const c = await started({ nodes: 3 }, ...more);
  const [holder, next] = [program(c, 1), program(c, 2)];
  holder.askForHeartbeats();
  const held = holder.claim('a');
  assert.ok(await c.runUntil(() => holder.has(held)));
  const wanted = next.claim('a');
  await c.run(500);
  /** Returns the time that passes until the condition holds. */
  const timeUntil = async (condition: () => boolean): Promise<number> => {
    const began = c.now;
    assert.ok(await c.runUntil(condition));
    return c.now - began;
  };
  return { c, holder, held, next, wanted, timeUntil, isGone: () => c.alive(1) === undefined };
}

describe('A node that stops', () => {
  for (const how of ['releases the lock', 'disconnects'])
    it(`keeps a lock until its holder ${how}`, async () => {
      const { c, holder, held, next, wanted, timeUntil, isGone } = await contended();
      c.leave(1);
      await c.run(STOP_WAIT_MS - 500);
      assert.equal(holder.told.get(held), `lost ${LostReason.stopping}`);
      assert.ok(next.waits(wanted));
      if (how === 'disconnects') holder.client.disconnect();
      else holder.release(held);
      assert.ok((await timeUntil(() => next.has(wanted) && isGone())) < 400);
    });

  it('waits only for a limited time', async () => {
    const { c, next, wanted, timeUntil } = await contended();
    c.leave(1);
    const ms = await timeUntil(() => next.has(wanted));
    assert.ok(ms > STOP_WAIT_MS && ms < STOP_WAIT_MS + 1000, `${ms} ms`);
  });

  for (const supervises of [false, true])
    it(`recalls a lock ${supervises ? 'after its jobs have ended if it supervises programs' : 'while its jobs end'}`, async () => {
      const queue = defineEngine({
        name: 'queue',
        durable: false,
        tables: {},
        actions: { work: () => undefined },
        commands: { add: ({ after }) => after(0, 'work') },
      });
      const { c, holder, held, timeUntil, isGone } = await contended(queue);
      c.actions.fake(queue, { work: () => new Promise(() => undefined) });
      await c.use(queue, 1).add();
      assert.ok(await c.runUntil(() => c.actions.runs[0]?.node === 1));
      if (supervises)
        c.node(1).executive.database.set('resources.process.web.state', value.string('running'));
      c.leave(1);
      await c.run(1000);
      assert.equal(holder.has(held), supervises);
      const seconds = 1 + Math.floor((await timeUntil(isGone)) / 1000);
      assert.equal(seconds, supervises ? 12 : 7);
    });

  it('does not wait for a program that holds no lock', async () => {
    const { c, holder, held, next, wanted, timeUntil, isGone } = await contended();
    holder.release(held);
    assert.ok(await c.runUntil(() => next.has(wanted)));
    holder.claim('a');
    await c.run(100);
    c.leave(1);
    assert.ok((await timeUntil(isGone)) < 400);
  });

  it('grants no more locks, and keeps none from the other nodes', async () => {
    const { c, holder, next } = await contended();
    const blocker = next.claim('b');
    assert.ok(await c.runUntil(() => next.has(blocker)));
    const earlier = holder.claim('b');
    await c.run(100);
    c.leave(1);
    await c.run(100);
    const later = holder.claim('b');
    holder.claim('c', { flags: ['ifAvailable'] });
    await c.run(100);
    const other = program(c, 3);
    const last = other.claim('b');
    next.release(blocker);
    await c.run(500);
    assert.deepEqual([holder.waits(earlier), holder.waits(later), other.has(last)], [true, true, true]);
    assert.deepEqual(holder.refused, [CsError.TRY_AGAIN]);
  });

  it('withdraws the claims that are under way without an orphan, and denies those that cannot wait', async () => {
    const { c, holder, next } = await contended();
    const answers = holder.answers + 2;
    const patient = holder.claim('b', { flags: ['keep'] });
    const impatient = holder.claim('c', { flags: ['ifAvailable'] });
    // The ring needs the token of node 3 before it can deliver the claims.
    c.node(3).process.pause(50);
    assert.ok(await c.runUntil(() => holder.answers === answers));
    c.leave(1);
    await c.run(100);
    const free = [next.claim('b', { flags: ['keep'] }), next.claim('c')];
    await c.run(100);
    assert.deepEqual(
      [holder.told.get(patient), holder.told.get(impatient), free.map((claim) => next.has(claim))],
      ['waits', `denied ${DeniedReason.noQuorum}`, [true, true]],
    );
  });

  it('recalls no lock from a client without heartbeats, such as a plugin', async () => {
    const { c } = await contended();
    const plugin = program(c, 1);
    const held = plugin.claim('b');
    assert.ok(await c.runUntil(() => plugin.has(held)));
    c.leave(1);
    await c.run(500);
    assert.ok(plugin.has(held));
  });
});

describe('The locks engine', () => {
  it('does not wait for holders when it restarts', async () => {
    const { c, next, wanted, timeUntil } = await contended();
    c.node(1).engine(LocksEngine).table.claim = () => assert.fail('a planted failure');
    program(c, 3).claim('b');
    assert.ok((await timeUntil(() => next.has(wanted))) < STOP_WAIT_MS / 2);
  });
});
