import assert from 'node:assert/strict';
import type { SimulatedCluster } from '@coterie/testkit';
import { LocksEngine } from '../dist/engine.js';
import { RUNS_PROGRAM } from '../dist/wire.js';
import { program, started } from './cluster.js';
import type { Program } from './program.js';

const LOCK_DELAY_MS = 200;
const PROGRAM_DELAY_MS = 1000;

type Step = (c: SimulatedCluster, holder: Program, claim: number) => unknown;

/** Returns the time from the moment at which node 1's program is told that its lock is gone, until node 2's has it. */
async function gapAfter(step: Step, signal = 0n): Promise<number> {
  const c = await started({ nodes: 3 });
  const [holder, next] = [program(c, 1), program(c, 2)];
  const held = holder.claim('a', { signal });
  assert.ok(await c.runUntil(() => holder.has(held)));
  const wanted = next.claim('a');
  await c.run(500);
  await step(c, holder, held);
  assert.ok(await c.runUntil(() => !holder.has(held)));
  const lostAt = c.now;
  assert.ok(await c.runUntil(() => next.has(wanted)));
  return c.now - lostAt;
}

describe('an engine that was built without timers and votes', () => {
  it('passes a lock on without a delay, and does not fail', async () => {
    for (const leaves of [true, false]) {
      let isSame!: () => boolean;
      const gapMs = await gapAfter((c) => {
        const none = {
          delay: undefined,
          programDelay: undefined,
          deviceDelay: undefined,
          heartbeats: undefined,
        };
        const [first, second] = c.nodes.map((node) => node.engine(LocksEngine));
        for (const engine of [first!, second!]) Object.assign(engine, none);
        isSame = () => c.node(2).engine(LocksEngine) === second;
        program(c, 2).claim('b');
        assert.equal(first!['hasHolders'], false);
        if (leaves) c.leave(1);
        else for (const quorate of [false, true]) first!['quorumChanged'](quorate);
      });
      assert.ok(gapMs < LOCK_DELAY_MS / 2 && isSame(), `${gapMs} ms`);
    }
  });
});

describe('a node without quorum', () => {
  it('grants no lock, not even one that was never delayed', async () => {
    const c = await started({ nodes: 3 });
    c.partition([1], [2, 3]);
    await c.run(20_000);
    const alone = program(c, 1);
    const claim = alone.claim('a');
    await c.run(2 * PROGRAM_DELAY_MS);
    assert.ok(alone.waits(claim));
  });
});

describe('a lock waits for the lock-delay if its holder still runs, and', () => {
  const steps: Record<string, Step> = {
    'its node leaves': (c) => c.leave(1),
    'its node fails': (c) => void c.node(1).executive.fail(new Error('a planted failure')),
    'its daemon is killed': (c) => c.kill(1),
    'its engine restarts': (c) => {
      const { table } = c.node(1).engine(LocksEngine);
      table.claim = () => assert.fail('a planted failure');
      program(c, 3).claim('b');
    },
    'its node loses quorum for a moment': (c) => {
      const engine = c.node(1).engine(LocksEngine);
      for (const quorate of [false, true]) engine['quorumChanged'](quorate);
    },
  };
  for (const [title, step] of Object.entries(steps))
    it(title, async () => {
      const gapMs = await gapAfter(step);
      assert.ok(gapMs > LOCK_DELAY_MS - 1 && gapMs < 2 * LOCK_DELAY_MS, `${gapMs} ms`);
      const longMs = await gapAfter(step, RUNS_PROGRAM);
      assert.ok(
        longMs > PROGRAM_DELAY_MS - 1 && longMs < PROGRAM_DELAY_MS + LOCK_DELAY_MS,
        `${longMs} ms for a program`,
      );
    });
});

describe('two locks that are lost together', () => {
  it('each wait for their own lock-delay', async () => {
    const c = await started({ nodes: 3 });
    const [holder, next] = [program(c, 1), program(c, 2)];
    const held = [holder.claim('a'), holder.claim('b', { signal: RUNS_PROGRAM })];
    assert.ok(await c.runUntil(() => held.every((claim) => holder.has(claim))));
    const wanted = [next.claim('a'), next.claim('b')];
    await c.run(500);
    for (const quorate of [false, true]) c.node(1).engine(LocksEngine)['quorumChanged'](quorate);
    const grantedAfter = async (ms: number): Promise<boolean[]> => {
      await c.run(ms);
      return wanted.map((claim) => next.has(claim));
    };
    assert.deepEqual(await grantedAfter(PROGRAM_DELAY_MS - 1), [true, false]);
    assert.deepEqual(await grantedAfter(LOCK_DELAY_MS), [true, true]);
  });
});

describe('a lock moves at once if its holder', () => {
  const steps: Record<string, Step> = {
    'releases it': (_, holder, claim) => holder.release(claim),
    disconnects: (_, holder) => holder.client.disconnect(),
    'releases it just before its node leaves': async (c, holder, claim) => {
      const { answers } = holder;
      holder.release(claim);
      await c.runUntil(() => holder.answers > answers);
      c.leave(1);
    },
  };
  for (const [title, step] of Object.entries(steps))
    it(title, async () => {
      const gapMs = Math.max(await gapAfter(step), await gapAfter(step, RUNS_PROGRAM));
      assert.ok(gapMs < LOCK_DELAY_MS / 2, `${gapMs} ms`);
    });
});
