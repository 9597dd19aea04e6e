import assert from 'node:assert/strict';
import { CsError, empty, f64, type Codec } from '@coterie/sdk';
import { defineEngine, table, type ClockReport, type EngineDescription } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { JsonResponse, RequestId } from '../../dist/wire/index.js';
import {
  DAY,
  HOUR,
  MINUTE,
  SECOND,
  assertNear,
  reminders as engine,
  restartAll,
  setClocks,
  startedWithClocks,
} from '../clock-engines.js';
import { agreed, logged } from '../defined-engines.js';

const MONTH = 30 * DAY;
const ALL_AHEAD = [MONTH, MONTH, MONTH];
const ALL_RIGHT = [0, 0, 0];
/** Enough for the nodes to notice a step of their clocks. */
const NOTICED = 3 * SECOND;

let c: SimulatedCluster;

async function ask<T>(engine: EngineDescription, node: number, id: number, codec: Codec<T>, value: T) {
  const client = c.node(node).connect(engine.service);
  let answer: { error: number; value: unknown } | undefined;
  client.onFrame = ({ error, body }) => {
    const decoded = JsonResponse.decode(body, 0, body.byteLength);
    answer = { error, value: decoded.ok ? decoded.value : undefined };
  };
  client.request(id, codec, value);
  assert.ok(await c.runUntil(() => answer !== undefined));
  return answer!;
}

async function report(engine: EngineDescription, node = 1): Promise<ClockReport> {
  return (await ask(engine, node, RequestId.clock, empty, undefined)).value as ClockReport;
}

async function reset(engine: EngineDescription, node = 1): Promise<void> {
  const plan = (await report(engine, node)).reset;
  assert.ok('byMs' in plan, JSON.stringify(plan));
  assert.equal((await ask(engine, node, RequestId.resetClock, f64, plan.byMs)).error, CsError.OK);
}

/** The gauges of wrong clocks that are not 0, in whole days. */
async function gauges({ name }: EngineDescription, node = 1): Promise<Record<string, number>> {
  await c.run(NOTICED);
  const { database } = c.node(node).executive;
  const prefix = `stats.${name}.clock.`;
  const all = Array.from(database.keys(prefix), (key) => [key, Number(database.get(key)!.value)] as const);
  return Object.fromEntries(
    all.filter(([, ms]) => ms > 0).map(([key, ms]) => [key.slice(prefix.length), Math.round(ms / DAY)]),
  );
}

describe('an operator and the time of an engine', function () {
  this.timeout(120_000);

  /** The engine is a month ahead of clocks that are right. Returns when the timer "soon" is due. */
  async function ahead(): Promise<number> {
    c = await startedWithClocks([engine], ALL_AHEAD);
    await c.use(engine).remind(7 * DAY, 'week');
    await c.use(engine).remind(MINUTE, 'soon');
    const due = c.now + MINUTE;
    setClocks(c, ALL_RIGHT);
    await c.run(NOTICED);
    return due;
  }

  async function assertMended(due: number, tolerance = SECOND): Promise<void> {
    await agreed(c, engine);
    for (const { id } of c.nodes) assertNear(await c.use(engine, id).time(), c.wall);
    await c.run(due - c.now - 200);
    assert.deepEqual(await c.use(engine).fired(), []);
    await c.run(200 + tolerance);
    assert.deepEqual(await c.use(engine).fired(), ['soon']);
    assert.deepEqual([await gauges(engine), logged(c, /has diverged|is suspended/)], [{}, []]);
  }

  it('sees which clock is wrong, and by how much, until it is right', async () => {
    c = await startedWithClocks([engine], [MONTH, 0, 0]);
    for (const id of c.ids) assert.deepEqual(await gauges(engine, id), { 'node.1.ahead_ms': 30 });
    assert.deepEqual(logged(c, /the clock of node 1 is 2592000 s ahead/), [1, 2, 3]);
    setClocks(c, [0, 0, -DAY]);
    assert.deepEqual(await gauges(engine), { 'node.3.behind_ms': 1 });
    setClocks(c, ALL_RIGHT);
    assert.deepEqual(await gauges(engine), {});
  });

  it('resets it after all clocks were ahead, and it stays right over a restart', async () => {
    const due = await ahead();
    assert.deepEqual(await gauges(engine), { 'engine.ahead_ms': 30 });
    await reset(engine);
    await restartAll(c, ALL_RIGHT);
    await assertMended(due);
  });

  it('resets it under load, twice at once, and no step in flight brings the old time back', async () => {
    const due = await ahead();
    let calling = true;
    const counts = c.ids.map(async (id) => {
      const client = c.use(engine, id);
      const seen: number[] = [];
      while (calling) seen.push(...(await Promise.all([client.count(), client.count()])));
      return seen;
    });
    for (const id of c.ids) c.node(id).connect(engine.service).request(RequestId.resetClock, f64, -MONTH);
    await c.run(200);
    calling = false;
    const all = (await Promise.all(counts)).flat().sort((a, b) => a - b);
    assert.deepEqual(
      all,
      all.map((_, at) => at + 1),
    );
    await assertMended(due);
  });

  it('does not get the old time back from a node that was cut off during the reset', async () => {
    const due = await ahead();
    c.partition([1, 2], [3]);
    await c.settled();
    await c.run(NOTICED);
    await reset(engine);
    // Then only node 3 has a running clock.
    for (const id of [1, 2]) c.crash(id);
    c.heal();
    c.start(1, 2);
    await assertMended(due);
  });

  it('mends a backup that is ahead', async () => {
    const due = await ahead();
    const backup = c.node(1).backup()!;
    for (const id of c.ids) {
      c.crash(id);
      c.disk(id).restore(backup);
    }
    await restartAll(c, ALL_RIGHT);
    await c.run(NOTICED);
    await reset(engine, 2);
    // The time from the last write to the restore does not count.
    await assertMended(due, 10 * SECOND);
  });

  it('is refused while the clocks disagree, without quorum, and for another shift than it has seen', async () => {
    await ahead();
    const refusal = async (byMs: number) => (await ask(engine, 1, RequestId.resetClock, f64, byMs)).error;
    for (const byMs of [-DAY, 0, NaN, -Infinity]) assert.equal(await refusal(byMs), CsError.BAD_OPERATION);
    setClocks(c, [0, HOUR, 2 * HOUR]);
    await c.run(NOTICED);
    assert.deepEqual((await report(engine)).reset, { refusal: 'the clocks of the nodes disagree' });
    assert.equal(await refusal(-MONTH), CsError.BAD_OPERATION);
    c.partition([1], [2, 3]);
    await c.settled();
    assert.deepEqual((await report(engine)).reset, { refusal: 'the engine accepts no writes now' });
    assert.equal(await refusal(-MONTH), CsError.BAD_OPERATION);
    assertNear(await c.use(engine, 2).time(), c.wall + MONTH);
  });
});

describe('a shift of the time of an engine with tables', function () {
  this.timeout(120_000);
  const jobs = defineEngine({
    name: 'jobs',
    durable: true,
    tables: { counts: table<number>() },
    internal: {
      fire: ({ counts }) => void counts.set('fired', (counts.get('fired') ?? 0) + 1),
      minutely: ({ counts }) => void counts.set('cron', (counts.get('cron') ?? 0) + 1),
    },
    cron: { minutely: '* * * * *' },
    actions: { hang: () => undefined },
    actionOptions: { hang: { timeout: 8 * SECOND } },
    commands: {
      remind({ after }, count: number, milliseconds: number) {
        for (let n = 0; n < count; n++) after(milliseconds, 'fire');
      },
      act: ({ after }) => after(0, 'hang'),
      add: ({ counts }) => counts.set('sum', (counts.get('sum') ?? 0) + 1).get('sum'),
    },
    queries: { count: ({ counts }, name: string) => counts.get(name) ?? 0 },
  });

  /** Begins the shift, and returns when node 1 has applied it. */
  async function shift(direction: 'back' | 'ahead'): Promise<void> {
    setClocks(c, direction === 'back' ? ALL_RIGHT : ALL_AHEAD);
    if (direction === 'ahead') return assert.ok(await c.runUntil(() => logged(c, /has shifted/).length > 2));
    await c.run(NOTICED);
    await reset(jobs);
  }

  function assertHalfway(): void {
    const records = c
      .node(1)
      .backup()!
      .get('jobs')!
      .map(([, value]) => Buffer.from(value).toString());
    assert.match(
      records.findLast((text) => /^t[\t\n]/m.test(text))!,
      /^t\t.*"below"/m,
      'the shift is not halfway',
    );
  }

  for (const direction of ['back', 'ahead'] as const) {
    const before = direction === 'back' ? ALL_AHEAD : ALL_RIGHT;
    const after = direction === 'back' ? ALL_RIGHT : ALL_AHEAD;

    it(`${direction} moves each of many timers once and takes commands meanwhile, also if all nodes lose power halfway`, async () => {
      c = await startedWithClocks([jobs], before);
      const due = c.now + MINUTE;
      for (let n = 0; n < 10; n++) await c.use(jobs).remind(1000, MINUTE);
      await shift(direction);
      await c.use(jobs).remind(1, due - c.now);
      assertHalfway();
      await restartAll(c, after);
      await c.run(due - c.now - 200);
      assert.equal(await c.use(jobs).count('fired'), 0);
      await c.run(5 * SECOND);
      assert.equal(await c.use(jobs).count('fired'), 10_001);
      await agreed(c, jobs);
    });

    it(`${direction} keeps idempotency keys for a day, and no longer`, async () => {
      c = await startedWithClocks([jobs], before);
      const idempotencyExpires = c.wall + before[0]! + MINUTE;
      const calls = [
        { idempotencyKey: 'a' },
        { idempotencyKey: 'b', idempotencyExpires: Math.ceil(idempotencyExpires) },
        { idempotencyKey: 'c' },
      ];
      const call = (at: number) => c.use(jobs).withOptions(calls[at]!).add();
      assert.deepEqual([await call(0), await call(1)], [1, 2]);
      await c.use(jobs).remind(5000, MONTH);
      await shift(direction);
      assert.deepEqual(await Promise.all([0, 1, 2].map(call)), [1, 2, 3]);
      assertHalfway();
      await c.run(5 * SECOND);
      await restartAll(c, after, { downtime: 23 * HOUR });
      assert.deepEqual([await call(0), await call(2)], [1, 3]);
      await restartAll(c, after, { downtime: 2 * HOUR });
      await c.run(SECOND);
      assert.deepEqual([await call(0), await call(2)], [4, 5]);
    });

    it(`${direction} lets a cron job continue, and a lease run to its end`, async () => {
      c = await startedWithClocks([jobs], before);
      c.actions.fake(jobs, { hang: () => new Promise(() => undefined) });
      await c.use(jobs).act();
      const began = c.now;
      await shift(direction);
      // The attempt ignores its signal, so the job waits for its timeout and then for ten times as long.
      await c.run(began + 87 * SECOND - c.now);
      assert.equal(c.actions.runs.length, 1);
      await c.run(4 * SECOND);
      assert.equal(c.actions.runs.length, 2);
      const runs = await c.use(jobs).count('cron');
      await c.run(2 * MINUTE);
      assert.equal((await c.use(jobs).count('cron')) - runs, 2);
    });
  }

  it('back lets an index that is stuck be tried again', async () => {
    const usersOf = (unique: readonly 'email'[]) =>
      defineEngine({
        name: 'users',
        durable: true,
        tables: { users: table<{ email: unknown }>({ unique }) },
        commands: {
          add: ({ users }, name: string) => void users.set(name, { email: name === 'b' ? ['no key'] : name }),
          remove: ({ users }, name: string) => users.delete(name),
        },
      });
    let code = usersOf([]);
    c = await startedWithClocks(() => [code], ALL_AHEAD);
    for (const name of ['a', 'b']) await c.use(code).add(name);
    code = usersOf(['email']);
    await restartAll(c, ALL_RIGHT);
    await c.run(NOTICED);
    const isStuck = (): boolean =>
      JSON.stringify((c.node(1).engine(code.engine) as unknown as { dump(): unknown }).dump()).includes(
        'retryAt',
      );
    assert.ok(isStuck());
    await reset(code);
    await c.use(code).remove('b');
    await c.run(10 * SECOND);
    assert.ok(!isStuck(), 'it still waits for its retry');
  });

  it('does not forget a caller that is absent', async () => {
    c = await startedWithClocks([jobs], ALL_RIGHT);
    const client = c.use(jobs, 3, { timeout: 10 * MINUTE });
    await client.add();
    c.crash(3);
    await c.settled();
    await c.run(SECOND);
    const callers = () =>
      (c.node(1).engine(jobs.engine) as unknown as { dump(): { callers: number } }).dump().callers;
    setClocks(c, ALL_AHEAD);
    await c.run(NOTICED);
    assert.deepEqual([logged(c, /has shifted/), callers()], [[1, 2], 1]);
  });
});
