import assert from 'node:assert/strict';
import type { SimulatedCluster } from '@coterie/testkit';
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
import { agreed, logged, restart } from '../defined-engines.js';

const MONTH = 30 * DAY;
const DECADES = 40 * 365 * DAY;
/** Enough for the nodes to notice a step of their clocks. */
const NOTICED = 3 * SECOND;

describe('the time of an engine', function () {
  this.timeout(120_000);
  let c: SimulatedCluster;

  /** Sets a timer of a week, and uses an idempotency key. Returns the check that neither has ended. */
  async function plant(name = 'week'): Promise<() => Promise<void>> {
    const keyed = () => c.use(engine, c.nodes[0]!.id).withOptions({ idempotencyKey: name }).count();
    await c.use(engine, c.nodes[0]!.id).remind(7 * DAY, name);
    const count = await keyed();
    return async () => {
      await agreed(c, engine);
      assert.ok(!(await c.use(engine, c.nodes[0]!.id).fired()).includes(name), 'the timer has fired');
      assert.equal(await keyed(), count, 'the idempotency key is forgotten');
      assert.deepEqual(logged(c, /has diverged|is suspended/), []);
    };
  }

  async function assertTime(error: number, tolerance?: number): Promise<void> {
    for (const { id } of c.nodes) assertNear(await c.use(engine, id).time(), c.wall + error, tolerance);
  }

  /** Lets time pass until the timer fires, which it must do at this virtual time. */
  async function assertFiresAt(name: string, due: number, tolerance = SECOND): Promise<void> {
    const client = c.use(engine, c.nodes[0]!.id);
    await c.run(due - c.now - 200);
    assert.ok(!(await client.fired()).includes(name), 'it has fired early');
    await c.run(200 + tolerance);
    assert.ok((await client.fired()).includes(name), 'it has not fired');
  }

  it('blames no clock when a node starts alone after a long stop', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    await plant();
    for (const id of c.ids) c.leave(id);
    await c.run(HOUR);
    for (const id of c.ids) {
      c.start(id);
      await c.run(10 * SECOND);
    }
    await assertTime(0);
    assert.deepEqual(logged(c, /check NTP/), []);
  });

  for (const wrong of [1, 2, 3])
    for (const error of [MONTH, -MONTH]) {
      const errors = [1, 2, 3].map((id) => (id === wrong ? error : 0));
      const what = `node ${wrong} ${error > 0 ? 'ahead' : 'behind'}`;

      it(`begins at the majority's time, with ${what}`, async () => {
        c = await startedWithClocks([engine], errors);
        assertNear(await c.use(engine, wrong).time(), c.wall);
        await assertTime(0);
      });

      it(`counts the downtime and no more after a restart of all nodes, with ${what}`, async () => {
        c = await startedWithClocks([engine], [0, 0, 0]);
        const intact = await plant();
        await c.use(engine).remind(HOUR, 'hour');
        await restartAll(c, errors, { downtime: 2 * HOUR });
        await assertTime(0);
        await intact();
        assert.deepEqual(await c.use(engine).fired(), ['hour']);
      });
    }

  it('ignores a wrong clock through a rolling restart, and on a node that is alone first', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    const intact = await plant();
    for (const id of c.ids) {
      setClocks(
        c,
        c.ids.map((other) => (other === id ? MONTH : 0)),
      );
      await restart(c, id);
      await assertTime(0);
    }
    await restartAll(c, [MONTH, 0, 0], { up: [1] });
    c.start(2, 3);
    await intact();
    await assertTime(0);
  });

  it('does not take two clocks that were wrong one after the other for a majority', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    await c.use(engine).time();
    for (let turn = 0; turn < 9; turn++) {
      setClocks(
        c,
        [0, 1, 2].map((at) => (at === turn % 3 ? MONTH : 0)),
      );
      await c.run(1300);
    }
    await assertTime(0);
  });

  it('ignores two wrong clocks of five, also if they are most of the ring', async () => {
    c = await startedWithClocks([engine], [0, 0, 0, 0, 0]);
    const intact = await plant();
    await restartAll(c, [MONTH, MONTH, 0, 0, 0], { up: [1, 2, 3] });
    await assertTime(0);
    await intact();
  });

  for (const nodes of [2, 3])
    it(`does not jump ahead if two of ${nodes} nodes are up and disagree`, async () => {
      c = await startedWithClocks([engine], [0, 0, 0].slice(0, nodes));
      const intact = await plant();
      await restartAll(c, [MONTH, 0], { up: [1, 2] });
      await assertTime(0);
      await intact();
    });

  it('resumes at the stored time beside a clock far behind, and catches up without firing a timer', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    const stored = await c.use(engine).time();
    await restartAll(c, [-DECADES, 0, 0], { up: [1, 2], downtime: MONTH });
    const resumed = await c.use(engine).time();
    assert.ok(resumed >= stored && resumed < stored + MINUTE, `${resumed - stored}`);
    const intact = await plant();
    await c.use(engine).remind(20 * SECOND, 'soon');
    const due = c.now + 20 * SECOND;
    c.start(3);
    await intact();
    await assertTime(0);
    await assertFiresAt('soon', due);
  });

  it('loses nothing if it began beside a clock far behind', async () => {
    c = await startedWithClocks([engine], [-DECADES, 0, 0], [1, 2]);
    const intact = await plant();
    c.start(3);
    await intact();
    await assertTime(0);
  });

  it('loses nothing if it began beside a clock far behind, and all restart with right clocks', async () => {
    c = await startedWithClocks([engine], [-DECADES, 0]);
    const intact = await plant();
    await c.use(engine).remind(HOUR, 'hour');
    await restartAll(c, [0, 0]);
    await c.run(NOTICED);
    await intact();
    await assertTime(0);
    // From now on the downtime counts again.
    await restartAll(c, [0, 0], { downtime: 2 * HOUR });
    await intact();
    assert.deepEqual(await c.use(engine).fired(), ['hour']);
  });

  it('does not begin at clocks that were corrected before its first use', async () => {
    c = await startedWithClocks([engine], [MONTH, MONTH, MONTH]);
    setClocks(c, [0, 0, 0]);
    await assertTime(0);
  });

  for (const errors of [[MONTH], [MONTH, MONTH], [0, MONTH, MONTH]])
    it(`follows a step of most of ${errors.length} clocks, and timers keep their durations`, async () => {
      c = await startedWithClocks(
        [engine],
        errors.map(() => 0),
      );
      const intact = await plant();
      await c.use(engine).remind(10 * SECOND, 'soon');
      const due = c.now + 10 * SECOND;
      setClocks(c, errors);
      await c.run(NOTICED);
      await assertTime(MONTH);
      await intact();
      await assertFiresAt('soon', due);
      await restartAll(c, errors);
      await intact();
    });

  it('neither goes back nor stands still when all clocks step back', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    await c.use(engine).remind(10 * SECOND, 'soon');
    const due = c.now + 10 * SECOND;
    setClocks(c, [-MONTH, -MONTH, -MONTH]);
    await assertFiresAt('soon', due);
    await assertTime(0);
    const before = await c.use(engine).time();
    await restartAll(c, [-MONTH, -MONTH, -MONTH]);
    assert.ok((await c.use(engine).time()) >= before);
  });

  for (const sign of [1, -1])
    it(`follows clocks that drift ${sign > 0 ? 'ahead' : 'behind'}, without a jump`, async () => {
      c = await startedWithClocks([engine], [0, 0, 0]);
      const client = c.use(engine);
      let [last, lastAt] = [await client.time(), c.now];
      for (let round = 0; round < 60; round++) {
        for (const id of [1, 2]) c.stepClock(id, sign * 25);
        await c.run(5 * SECOND);
        const now = await client.time();
        assertNear(now - last, c.now - lastAt, 100);
        [last, lastAt] = [now, c.now];
      }
      await assertTime(sign * 60 * 25, 600);
    });

  it('counts the age of a backup by the majority', async () => {
    c = await startedWithClocks([engine], [0, 0, 0]);
    const intact = await plant();
    await c.use(engine).remind(HOUR, 'hour');
    const backup = c.node(1).backup()!;
    for (const id of c.ids) {
      c.crash(id);
      c.disk(id).restore(backup);
    }
    await restartAll(c, [MONTH, 0, 0], { downtime: 2 * HOUR });
    await assertTime(0);
    await intact();
    assert.deepEqual(await c.use(engine).fired(), ['hour']);
  });
});
