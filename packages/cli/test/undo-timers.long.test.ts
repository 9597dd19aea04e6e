import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { FIRST, codeWith, db, holds, numbers, site, start, type Row } from './undo-site.js';

describe('coterie undo, with timers and jobs,', function () {
  this.timeout(300_000);
  let since: string;

  beforeEach(async () => {
    await start();
    await db.good('rows', numbers({ a: 1, b: 1, c: 1 }));
    since = await site.mark();
  });
  afterEach(() => site.stop());

  it('schedules timers and jobs under their old numbers, cancels new ones, and lists those that have run', async () => {
    for (const work of ['expire', 'mail'] as const) await db.lease(work, 3_600_000, work);
    const rows = await db.all('rows');
    since = await site.mark();
    for (const key of ['expire', 'mail']) await db.release(key);
    await db.lease('ran', 0, 'mail');
    await db.lease('a', 60_000, 'expire');
    await site.c.run(2000);
    assert.equal(await site.undo({ since }), true);
    assert.match(
      site.output,
      /Cannot take back 1 timer:\n {2}3 \(mail\) has run[^]*Put back 4 rows and 3 timers/,
    );
    await site.c.run(70_000);
    assert.deepEqual(await db.all('rows'), rows);
    assert.deepEqual([await db.release('expire'), await db.release('mail')], [true, true]);
  });

  it('keeps the timers of a call that is only partly undone, and lists them', async () => {
    await db.lease('a', 60_000, 'expire');
    await db.good('rows', [['a', { timer: 'other' }]]);
    await site.undo({ since, command: 'lease', partial: true });
    assert.match(site.output, /1 \(expire\) stays scheduled/);
    await site.c.run(70_000);
    assert.equal(await db.get('rows', 'a'), undefined);
  });

  it('keeps the timers of a split call whose row the node refuses', async () => {
    await db.good('people', [['ada', { email: 'a' }]]);
    await db.retire('ada');
    await db.good('people', [['bo', { email: 'a' }]]);
    assert.equal(await site.undo({ since, command: 'retire', partial: true }), false);
    await site.c.run(70_000);
    assert.equal(await db.get('rows', 'a'), undefined);
  });

  it('does not start a second chain of timers if the chain has gone on, and restarts one that it takes back', async () => {
    await db.subscribe();
    await site.c.run(15_000);
    const until = await site.mark();
    await site.c.run(10_000);
    await site.undo({ since, until, command: 'bill' });
    assert.match(site.output, /1 \(bill\) is not scheduled again/);
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), { 'period 2': { n: 1 } });
    await site.undo({ since: until, command: 'bill' });
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), { 'period 2': { n: 1 } });
    assert.match(site.output, /Put back 1 row and 2 timers/);
  });

  it('does not run a cron job again', async () => {
    await site.deploy(codeWith(table<Row>().unique('email'), { tick: '* * * * *' }));
    await site.c.run(70_000);
    await site.deploy(FIRST);
    assert.ok(await db.get('stats', 'ticks'));
    await site.undo({ since, command: 'tick' });
    await site.c.run(1000);
    assert.deepEqual(await db.all('stats'), {});
  });

  it('does not cancel the run of a cron job that an unnamed batch has scheduled', async () => {
    let starts = 0;
    const code = codeWith(table<Row>().unique('email'), { mail: '0 * * * *' });
    site.c.actions.fake(code, {
      mail: async () => {
        if (++starts < 3) throw new Error('the server is down');
      },
    });
    await site.deploy(code);
    site.isUnnamed = () => true;
    assert.ok(await site.c.runUntil(() => starts === 1, 3_700_000));
    await site.undo({ since });
    await site.c.run(120_000);
    assert.equal(starts, 3);
  });

  it('does not cancel an onGiveUp that an unnamed batch has scheduled', async () => {
    site.c.actions.fake(FIRST, { fax: () => Promise.reject(new Error('the line is busy')) });
    await db.order(5000);
    const from = await site.mark();
    site.isUnnamed = () => true;
    await site.c.run(6000);
    await site.undo({ since: from });
    await db.good('stats', numbers({ unbounced: 1 }));
    await site.c.run(60_000);
    assert.deepEqual(await db.all('stats'), {});
  });

  it('does not start short jobs again that have ended before their leases said that they had begun', async () => {
    // On a slow network, a node cannot record the start of a job at once.
    await site.stop();
    await start({ nodes: 3, seed: 1 });
    site.c.network.latency = 5;
    let starts = 0;
    site.c.actions.fake(FIRST, { mail: async () => void starts++ });
    await Promise.all(Array.from({ length: 300 }, (_, n) => db.lease(`job ${n}`, 5000, 'mail')));
    const from = await site.mark();
    site.isUnnamed = () => true;
    assert.ok(await site.c.runUntil(() => starts === 300));
    await site.c.run(1000);
    await site.undo({ since: from });
    await site.c.run(45_000);
    assert.equal(starts, 300);
  });

  describe('of a call that has cancelled a running job', () => {
    let starts: number;
    let finish: () => void;
    beforeEach(async () => {
      starts = 0;
      site.c.actions.fake(FIRST, {
        mail: () => (starts++, new Promise<void>((resolve) => (finish = resolve))),
      });
      await db.lease('job', 0, 'mail');
      assert.ok(await site.c.runUntil(() => starts === 1));
    });

    for (const by of ['an undo', 'a command'])
      for (const hasEnded of [false, true])
        it(`does not start the job again after ${by}, if it ${hasEnded ? 'has ended' : 'is still running'}`, async () => {
          const from = await site.mark();
          await (by === 'a command' ? db.release('job') : site.undo({ since }));
          if (hasEnded) finish();
          await site.c.run(1000);
          await site.undo(by === 'a command' ? { since: from } : { id: site.lastId });
          assert.ok(await db.get('rows', 'job'));
          await site.c.run(1000);
          finish();
          await site.c.run(45_000);
          assert.equal(starts, 1);
          assert.match(site.output, /1 \(mail\) is not scheduled again, because it was already running/);
        });

    for (const isUnnamed of [false, true])
      it(`schedules a job again that had yet to begin, if the call has ${isUnnamed ? 'no' : 'a'} name`, async () => {
        await db.lease('next', 30_000, 'mail');
        const from = await site.mark();
        site.isUnnamed = () => isUnnamed;
        await Promise.all([db.release('job'), db.release('next')]);
        finish();
        await site.undo({ since: from });
        assert.match(site.output, /Cannot take back 1 timer:[^]*Put back 2 rows and 1 timer/);
        await site.c.run(35_000);
        assert.equal(starts, 2);
      });

    it('does not start a job again that an unnamed batch has completed, and lists it', async () => {
      const from = await site.mark();
      site.isUnnamed = () => true;
      finish();
      await site.c.run(1000);
      await site.undo({ since: from });
      await site.c.run(45_000);
      assert.equal(starts, 1);
      await site.undo({ since });
      assert.match(site.output, /1 \(mail\) has run/);
    });
  });

  it('follows timers through a shift of the time', async () => {
    await db.lease('old', 60_000, 'expire');
    since = await site.mark();
    await db.release('old');
    await db.lease('a', 30_000, 'expire');
    site.c.stepClock(1, 86_400_000);
    await site.c.run(5000);
    assert.match(site.c.node(1).log.join('\n'), /has shifted its time/);
    assert.equal(await site.undo({ since }), true);
    await site.c.run(10_000);
    assert.notEqual(await db.get('rows', 'old'), undefined);
    await site.c.run(70_000);
    await holds({ a: 1, b: 1, c: 1 });
  });
});
