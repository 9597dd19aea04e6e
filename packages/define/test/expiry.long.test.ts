import assert from 'node:assert/strict';
import { f64 } from '@coterie/sdk';
import { table } from '@coterie/sdk/define';
import { z } from 'zod';
import { RequestId } from '../dist/wire/index.js';
import { REPAIR } from '../dist/wire/repair.js';
import { MAX_VALUE_BYTES } from '../dist/wire/values.js';
import { DAY, restartAll, setClocks } from './clock-engines.js';
import { logged } from './defined-engines.js';
import { endingsOf, expiringCode, keysOf, sizeOf } from './expiry-site.js';
import { Site, type Row } from './schema-site.js';

const PAST = 1.6e12;
const plain = expiringCode(table());
const silent = expiringCode(table().expires('until'));
const noted = expiringCode(table().expires('until', 'ended'));

describe('rows that expire', function () {
  this.timeout(300_000);

  it('go soon after their time and never before, and their command gets the key and the row', async () => {
    const site = await Site.of(noted, { rows: 0 });
    const until = Math.ceil(site.c.wall) + 5000;
    const rows = {
      number: until,
      date: new Date(until),
      null: null,
      never: Infinity,
      moved: until,
      gone: until,
    };
    for (const [key, time] of Object.entries(rows)) await site.on(1).put(key, { until: time });
    await site.on(2).put('absent', {});
    await site.on(2).patch('moved', { until: until + DAY });
    await site.on(3).remove('gone');
    await site.c.run(until - site.c.wall - 200);
    assert.equal(await sizeOf(site), 6);
    await site.c.run(400);
    assert.deepEqual(await keysOf(site, 2), ['absent', 'moved', 'never', 'null']);
    const endings = await endingsOf(site);
    assert.deepEqual(
      endings.map(({ key, row, now }) => [key, row, now >= until]),
      [
        ['number', { until }, true],
        ['date', { until: new Date(until) }, true],
      ],
    );
  });

  it('are not deleted early by a busy engine', async () => {
    const site = await Site.of(silent, { nodes: 1, rows: 0 });
    const until = Math.ceil(site.c.wall) + 1000;
    await site.on(1).put('a', { until });
    while (site.c.wall < until - 30) await Promise.all([site.on(1).put('b', {}), site.c.run(10)]);
    assert.deepEqual(await keysOf(site), ['a', 'b']);
  });

  it('survive a failed rollout, and expire after a whole one although a node is absent', async () => {
    const site = await Site.of(plain, { fields: { until: PAST } });
    for (const node of [1, 2]) assert.ok(await site.deploy(node, silent));
    await site.stop(3);
    await site.c.run(5000);
    assert.equal(await sizeOf(site), 3);
    assert.match(site.problem(1, 'expiry'), /rows of devices do not expire yet.* on node 3\./);
    assert.ok(await site.deploy(3, silent));
    await site.c.run(2000);
    assert.deepEqual([await sizeOf(site), site.problem(1, 'expiry')], [0, '']);
    await site.stop(1);
    await site.fill(2, 0, 3, { until: PAST });
    await site.c.run(1000);
    assert.equal(await sizeOf(site, 2), 0);
    assert.ok(await site.deploy(1, plain));
    await site.fill(2, 0, 3, { until: PAST });
    await site.c.run(5000);
    assert.equal(await sizeOf(site, 2), 3);
  });

  it('stay if their unit is wrong, even after an operator has accepted them', async () => {
    const site = await Site.of(plain, { nodes: 1, fields: { until: PAST / 1000 } });
    for (const [key, until] of Object.entries({ date: new Date(60_000), text: '2020-01-01', right: PAST }))
      await site.on(1).put(key, { until });
    assert.equal(await site.deploy(1, silent), false);
    assert.match(await site.problems(), /5 of the 6 rows of devices.*\/until is before the year 2001/);
    assert.equal(await sizeOf(site), 6);
    await site.accept(1);
    await site.c.run(1000);
    assert.deepEqual(await keysOf(site), ['d0', 'd1', 'd2', 'date', 'text']);
    const load = { kind: 'load', table: 'devices', rows: [['new', { until: 3600 }]] };
    for (const repair of [load, { kind: 'set', table: 'devices', key: 'd0', row: { until: 3600 } }])
      await assert.rejects(site.on(1).call(REPAIR, repair), /\/until is before the year 2001/);
  });

  it('take their time from a default, a nested field or a pending migration', async () => {
    const migration = {
      up: ({ seconds }: Row) => ({ until: Number(seconds) * 1000 }),
      down: ({ until }: Row) => ({ seconds: Number(until) / 1000 }),
    };
    for (const [type, fields, row] of [
      [table(z.object({ until: z.number().default(PAST) })).expires('until', 'ended'), {}, { until: PAST }],
      [table().expires('cookie.end', 'ended'), { cookie: { end: PAST } }, { cookie: { end: PAST } }],
      [
        table({ migrations: [migration] }).expires('until', 'ended'),
        { seconds: PAST / 1000 },
        { until: PAST },
      ],
    ] as const) {
      const site = await Site.of(plain, { nodes: 1, rows: 2, fields });
      await site.rollOut(expiringCode(type));
      assert.deepEqual(
        [await sizeOf(site), (await endingsOf(site)).map((each) => each.row)],
        [0, [row, row]],
      );
    }
  });

  it('follow a jump of most clocks and the time of a stop, but not one wrong clock', async () => {
    const site = await Site.of(silent, { rows: 0 });
    for (const days of [1, 3, 9]) await site.on(1).put(`${days}`, { until: site.c.wall + days * DAY });
    setClocks(site.c, [2 * DAY, 0, 0]);
    await site.c.run(5000);
    assert.deepEqual(await keysOf(site), ['1', '3', '9']);
    setClocks(site.c, [2 * DAY, 2 * DAY, 0]);
    await site.c.run(5000);
    assert.deepEqual(await keysOf(site), ['3', '9']);
    await restartAll(site.c, [4 * DAY, 4 * DAY, 4 * DAY]);
    await site.c.run(5000);
    assert.deepEqual(await keysOf(site), ['9']);
  });

  it('keep their times when an operator sets the time back', async () => {
    const site = await Site.of(silent, { nodes: 1, rows: 0 });
    setClocks(site.c, [DAY]);
    await site.c.run(5000);
    await site.on(1).put('ahead', { until: site.c.wall + DAY + 10_000 });
    setClocks(site.c, [0]);
    await site.c.run(3000);
    site.c.node(1).connect(silent.service).request(RequestId.resetClock, f64, -DAY);
    await site.c.run(1000);
    await site.on(1).put('right', { until: site.c.wall + 10_000 });
    await site.c.run(9000);
    assert.deepEqual(await keysOf(site), ['ahead', 'right']);
    await site.c.run(2000);
    assert.deepEqual(await keysOf(site), ['ahead']);
  });

  it('are not held up by a row whose command cannot be scheduled, which is tried again', async () => {
    const site = await Site.of(noted, { nodes: 1, rows: 0 });
    const key = 'k'.repeat(1000);
    await site.on(1).put(key, { text: '' });
    await site.on(1).patch(key, { text: 'x'.repeat(MAX_VALUE_BYTES - 2000) });
    await site.on(1).patch(key, { until: PAST, more: 'x'.repeat(1500) });
    await site.on(1).put('later', { until: PAST + 1 });
    await site.c.run(1000);
    assert.deepEqual(await keysOf(site), [key]);
    assert.deepEqual(logged(site.c, /the expiry of devices threw: Error: row "kkk/), [1]);
    await site.on(1).patch(key, { text: '' });
    await site.c.run(6000);
    assert.deepEqual(
      (await endingsOf(site)).map((each) => each.key),
      ['later', key],
    );
  });

  /** Fills a small engine with rows, and returns after their time. */
  async function overdueInFullEngine(command: string | undefined, fields: Row = {}): Promise<Site> {
    const code = expiringCode(table().expires('until', command), undefined, 20_000);
    const site = await Site.of(code, { nodes: 1, rows: 0 });
    const fill = async (): Promise<never> => {
      for (let at = 0; ; at += 10) await site.fill(1, at, 10, { ...fields, until: site.c.wall + 5000 });
    };
    await assert.rejects(fill, { code: 'COTERIE_E_CALL_FULL' });
    await site.c.run(6000);
    return site;
  }

  it('make room in a full engine', async () => {
    assert.equal(await sizeOf(await overdueInFullEngine(undefined)), 0);
  });

  it('stay while the timers of a failing command fill the engine', async () => {
    const site = await overdueInFullEngine('ended', { fails: true });
    assert.ok((await sizeOf(site)) > 0);
    const engine = site.c.node(1).engine(site.codeOn(1).engine) as unknown as {
      dump(): { revision: number };
    };
    const { revision } = engine.dump();
    await site.c.run(1000);
    assert.ok(engine.dump().revision - revision < 200, 'the node keeps trying without a pause');
  });

  it('wait for the end of a large clear, and run no command for the cleared rows', async () => {
    const site = await Site.of(noted, { nodes: 1, rows: 0 });
    await site.fill(1, 0, 1500, { until: site.c.wall + 3000 });
    await site.on(1).reset('kept', { until: PAST });
    await site.c.run(4000);
    assert.deepEqual([await sizeOf(site), (await endingsOf(site)).map(({ key }) => key)], [0, ['kept']]);
    assert.deepEqual(logged(site.c, /the expiry of/), []);
  });
});
