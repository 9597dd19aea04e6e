import assert from 'node:assert/strict';
import { CsError } from '@coterie/sdk';
import { ClaimState, MOST_OF_A_PROGRAM, DeniedReason, LostReason } from '@coterie/engine-locks/messages';
import type { SimulatedCluster } from '@coterie/testkit';
import { program, started } from './cluster.js';
import type { Program } from './program.js';

/** Waits until the program has the lock. */
async function gets(c: SimulatedCluster, who: Program, number: number, limit = 10_000): Promise<bigint> {
  assert.ok(await c.runUntil(() => who.has(number), limit), `it was told: ${who.told.get(number)}`);
  return who.told.get(number) as bigint;
}

async function isTold(c: SimulatedCluster, who: Program, number: number, what: string): Promise<void> {
  assert.ok(await c.runUntil(() => who.told.get(number) === what, 10_000), `${who.told.get(number)}`);
}

describe('locks', () => {
  it('belong to one program at a time, in the order of the requests', async () => {
    const c = await started({ nodes: 3 });
    const programs = [1, 2, 3].map((node) => program(c, node));
    const [one, two, three] = programs as [Program, Program, Program];
    const fences = [await gets(c, one, one.claim('a'))];
    two.claim('a');
    await c.run(20);
    three.claim('a');
    await c.run(200);
    assert.ok(two.waits(1) && three.waits(1));
    one.release(1);
    fences.push(await gets(c, two, 1));
    await c.run(200);
    assert.ok(three.waits(1));
    two.client.disconnect();
    fences.push(await gets(c, three, 1));
    assert.ok(fences[0]! < fences[1]! && fences[1]! < fences[2]!, fences.join());
  });

  it('pass on only after a delay if their holder has lost its node, and other locks do not wait', async () => {
    const c = await started({ nodes: 3 });
    const [one, two] = [program(c, 1), program(c, 2)];
    await gets(c, one, one.claim('awaited'));
    await gets(c, one, one.claim('free'));
    const awaited = two.claim('awaited');
    await c.run(100);
    c.crash(1);
    assert.ok(await c.runUntil(() => c.node(2).view?.members.length === 2, 60_000));
    const free = two.claim('free');
    await gets(c, two, two.claim('other'), 100);
    await c.run(90);
    assert.ok(two.waits(awaited) && two.waits(free));
    await gets(c, two, awaited, 200);
    await gets(c, two, free, 10);
  });

  it('can be many on one connection', async () => {
    const c = await started({ nodes: 2 });
    const [one, two] = [program(c, 1), program(c, 2)];
    const numbers = Array.from({ length: 500 }, (_, i) => one.claim(`${i}`));
    assert.ok(await c.runUntil(() => numbers.every((number) => one.has(number))));
    assert.equal(new Set(numbers.map((number) => one.told.get(number))).size, 500);
    const next = two.claim('77');
    await c.run(100);
    assert.ok(two.waits(next));
    one.release(78);
    await gets(c, two, next);
  });

  it('are shared by programs that ask for that, until somebody waits for an exclusive one (L3)', async () => {
    const c = await started({ nodes: 3 });
    const [one, two, three] = [program(c, 1), program(c, 2), program(c, 3)];
    await gets(c, one, one.claim('a', { mode: 'shared' }));
    await gets(c, two, two.claim('a', { mode: 'shared' }));
    const writer = three.claim('a');
    await c.run(50);
    const late = one.claim('a', { mode: 'shared' });
    await c.run(200);
    assert.ok(three.waits(writer) && one.waits(late));
    one.release(1);
    two.release(1);
    await gets(c, three, writer);
    assert.ok(one.waits(late));
    three.release(writer);
    await gets(c, one, late);
  });

  it('are refused at once with ifAvailable, if others have them or wait', async () => {
    const c = await started({ nodes: 2 });
    const [one, two] = [program(c, 1), program(c, 2)];
    await gets(c, one, one.claim('a', { mode: 'shared' }));
    await gets(c, two, two.claim('a', { mode: 'shared', flags: ['ifAvailable'] }));
    await isTold(c, two, two.claim('a', { flags: ['ifAvailable'] }), `denied ${DeniedReason.taken}`);
    one.claim('a');
    await c.run(50);
    const late = two.claim('a', { mode: 'shared', flags: ['ifAvailable'] });
    await isTold(c, two, late, `denied ${DeniedReason.taken}`);
  });

  it('can be stolen, and the program that had the lock is told first', async () => {
    const c = await started({ nodes: 3 });
    const [one, two, three] = [program(c, 1), program(c, 2), program(c, 3)];
    const before = await gets(c, one, one.claim('a'));
    const waiting = two.claim('a');
    await c.run(50);
    let told;
    three.onGranted = () => (told = one.told.get(1));
    const after = await gets(c, three, three.claim('a', { flags: ['steal'] }));
    assert.equal(told, `lost ${LostReason.stolen}`);
    assert.ok(after > before);
    assert.ok(two.waits(waiting));
    three.release(1);
    await gets(c, two, waiting);
  });

  it('tell those that have them who waits', async () => {
    const c = await started({ nodes: 2 });
    const [one, two] = [program(c, 1), program(c, 2)];
    await gets(c, one, one.claim('a', { mode: 'shared' }));
    await gets(c, one, one.claim('b', { mode: 'shared' }));
    two.claim('a', { mode: 'shared' });
    two.claim('a', { signal: 7n });
    one.claim('b', { signal: 8n });
    assert.ok(await c.runUntil(() => one.wanted.length === 2));
    assert.deepEqual(one.wanted, ['1 exclusive 7', '2 exclusive 8']);
    one.claim('a', { mode: 'shared', signal: 9n });
    one.release(1);
    two.release(1);
    await gets(c, two, 2);
    // Those that wait already are told, too.
    assert.ok(await c.runUntil(() => two.wanted.at(-1) === '2 shared 9'));
  });

  it('stay with keep when a program dies, until they are purged', async () => {
    const c = await started({ nodes: 3 });
    const [one, two, three] = [program(c, 1), program(c, 2), program(c, 3)];
    await gets(c, one, one.claim('disk', { flags: ['keep'] }));
    await gets(c, one, one.claim('other', { flags: ['keep'] }));
    await gets(c, three, three.claim('returned', { flags: ['keep'] }));
    c.crash(1);
    const waiting = two.claim('disk');
    await isTold(c, two, two.claim('disk', { flags: ['keep'] }), `denied ${DeniedReason.orphan}`);
    await c.run(5000);
    assert.ok(two.waits(waiting));
    two.list('disk');
    assert.ok(await c.runUntil(() => two.listed.length === 2));
    assert.deepEqual(
      two.listed.map(({ state, nodeId }) => [state, nodeId]),
      [
        [ClaimState.orphan, 1],
        [ClaimState.waits, 2],
      ],
    );
    three.purge('disk');
    await gets(c, two, waiting);
    three.purge('disk');
    assert.ok(await c.runUntil(() => three.refused.length === 1));
    assert.deepEqual(three.refused, [CsError.NOT_EXIST]);
    // A program can leave an orphan and go on.
    three.release(1, 1);
    await isTold(c, two, two.claim('returned', { flags: ['ifAvailable'] }), `denied ${DeniedReason.taken}`);
    await gets(c, two, two.claim('returned', { flags: ['steal'] }));
  });

  it('can be followed', async () => {
    const c = await started({ nodes: 3 });
    const [one, two] = [program(c, 1), program(c, 2)];
    one.watch('leader');
    two.watch('leader');
    await c.run(50);
    one.claim('leader');
    await c.run(100);
    two.claim('leader');
    await c.run(100);
    c.crash(1);
    assert.ok(await c.runUntil(() => two.holders.length === 4));
    assert.deepEqual(one.holders, ['nobody', 'node 1, this program']);
    assert.deepEqual(two.holders.slice(0, 2), ['nobody', 'node 1']);
    assert.equal(two.holders.at(-1), 'node 2, this program');
  });

  it('have limits, and refuse what is above them at once', async () => {
    const c = await started({ nodes: 1 });
    const one = program(c, 1);
    one.claim('x'.repeat(255));
    one.claim('x'.repeat(256));
    one.claim('');
    for (let n = 0; n < MOST_OF_A_PROGRAM; n++) one.claim(`${n}`);
    assert.ok(await c.runUntil(() => one.answers === MOST_OF_A_PROGRAM + 3));
    assert.deepEqual(one.refused, [CsError.NAME_TOO_LONG, CsError.INVALID_PARAM, CsError.NO_RESOURCES]);
    assert.deepEqual(c.node(1).executive.database.keys('runtime.problem.'), [
      'runtime.problem.locks.limit_claims',
      'runtime.problem.locks.limit_name_size',
    ]);
  });
});

describe('after failures, locks', () => {
  it('of the others are there when the first node starts again (L1)', async () => {
    const c = await started({ nodes: 3 });
    const two = program(c, 2);
    await gets(c, two, two.claim('a'));
    c.restart(1);
    await c.settled();
    const one = program(c, 1);
    await isTold(c, one, one.claim('a', { flags: ['ifAvailable'] }), `denied ${DeniedReason.taken}`);
    assert.ok(two.has(1));
  });

  it('of programs on a node that has failed pass to others (L2)', async () => {
    const c = await started({ nodes: 3 });
    const [one, two] = [program(c, 1), program(c, 2)];
    const before = await gets(c, one, one.claim('a'));
    two.claim('a');
    await c.run(50);
    c.crash(1);
    assert.ok((await gets(c, two, 1)) > before);
  });

  it('are there after many requests that were given up (L4)', async () => {
    const c = await started({ nodes: 2 });
    const [one, two] = [program(c, 1), program(c, 2)];
    await gets(c, one, one.claim('a'));
    for (let n = 0; n < 50; n++) {
      const numbers = Array.from({ length: 100 }, () => two.claim('a'));
      await c.run(5);
      for (const number of numbers) two.release(number);
    }
    one.release(1);
    const after = two.claim('a');
    await gets(c, two, after, 60_000);
    two.list();
    assert.ok(await c.runUntil(() => two.listed.length > 0));
    assert.equal(two.listed.length, 1);
    assert.deepEqual(two.refused, []);
  });

  it('are there when the ring changes while it synchronises (L5)', async () => {
    for (let pause = 0; pause < 10; pause++) {
      const c = await started({ nodes: 4, seed: pause + 1 });
      const [two, three] = [program(c, 2), program(c, 3)];
      await gets(c, two, two.claim('a'));
      c.crash(1);
      await c.settled();
      c.start(1);
      assert.ok(await c.runUntil(() => c.nodes.some(({ view }) => view?.members.length === 4)));
      await c.run(pause / 5);
      c.crash(4);
      await c.settled();
      three.claim('a');
      const one = program(c, 1);
      one.claim('a');
      await c.run(500);
      assert.ok(two.has(1) && three.waits(1) && one.waits(1));
      two.release(1);
      await c.run(500);
      assert.notEqual(three.has(1), one.has(1));
    }
  });

  it('are lost where there is no quorum, and waiting programs continue waiting', async () => {
    const c = await started({ nodes: 3 });
    const [one, other, two] = [program(c, 1), program(c, 1), program(c, 2)];
    await gets(c, one, one.claim('a'));
    other.claim('a');
    await c.run(50);
    two.claim('a');
    await c.run(50);
    c.crash(2);
    c.crash(3);
    await isTold(c, one, 1, `lost ${LostReason.noQuorum}`);
    const late = one.claim('a', { flags: ['ifAvailable'] });
    await c.run(1000);
    assert.deepEqual([one.refused, one.told.get(late)], [[CsError.TRY_AGAIN], 'refused']);
    assert.ok(other.waits(1));
    c.start(2);
    await gets(c, other, 1);
  });

  it('are taken from a node that was partitioned, once others can have them', async () => {
    const c = await started({ nodes: 3 });
    const [one, two] = [program(c, 1), program(c, 2)];
    const before = await gets(c, one, one.claim('a'));
    two.claim('a');
    await c.run(50);
    c.node(1).process.pause(10_000);
    assert.ok((await gets(c, two, 1)) > before);
    assert.ok(await c.runUntil(() => !one.client.connected));
    assert.match(one.client.closed ?? '', /was apart/);
  });

  it('of two nodes that were apart have numbers of their own, and higher ones after that', async () => {
    const c = await started({ nodes: 2, config: { quorum: { two_node: 1 } } });
    const [one, two] = [program(c, 1), program(c, 2)];
    c.partition([1], [2]);
    await c.settled();
    const apart = [await gets(c, one, one.claim('a')), await gets(c, two, two.claim('a'))];
    assert.notEqual(apart[0], apart[1]);
    c.heal();
    await c.settled();
    await c.run(100);
    assert.deepEqual([one.has(1), two.has(1)], [true, false]);
    // The number of the side that has lost may be higher than that of the one that has won.
    const kept = one.told.get(1) as bigint;
    assert.ok(kept > apart[0]! && kept > apart[1]!);
    const again = program(c, 2);
    const after = await gets(c, again, again.claim('a', { flags: ['steal'] }));
    assert.ok(after > kept);
  });
});
