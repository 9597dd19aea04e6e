/** manual.test.ts runs this file in the project that it has compiled from the listings of the manual. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { join } from 'coterie';
import { cluster } from 'coterie/testkit';
import { billing } from './dist/billing.js';
import { caches, keepFresh } from './dist/caches.js';
import { checkout } from './dist/checkout.js';
import { feed } from './dist/feed.js';
import { limiter } from './dist/limiter.js';
import { site } from './dist/login.js';
import { notes } from './dist/notes.js';
import { queue } from './dist/queue.js';
import { seats } from './dist/seats.js';
import { sessions, userOf } from './dist/sessions.js';
import { stock } from './dist/stock.js';
import { visits } from './dist/visits.js';

const MINUTE_MS = 60_000;

/** Returns a cluster, and a client on each of its three nodes. */
async function running(engine) {
  const c = cluster({ nodes: 3, plugins: [engine] });
  c.start();
  await c.settled();
  return [c, ...c.ids.map((id) => c.use(engine, id))];
}

await test('a basket is ordered once', async () => {
  const [, one, two] = await running(stock);
  await one.restock('tea', 10);
  assert.equal(await checkout(one, 'basket'), await checkout(two, 'basket'));
  await assert.rejects(two.order('tea', -5), { code: 'COTERIE_E_CALL_INVALID' });
  assert.equal(await two.left('tea'), 8);
});

await test('the invoices of a large tenant are listed, and erased although a node crashes', async () => {
  const [c, one, two] = await running(billing);
  const customer = { name: 'A customer', email: 'customer@example.org' };
  const issue = (tenant, number, id = `${number}`) =>
    one.issue(id, { tenant, number, customer, cents: 100, due: '2030-01-01T00:00:00Z' });
  await Promise.all(Array.from({ length: 2100 }, (_, number) => issue('acme', number)));
  await issue('acme2', 1);
  await assert.rejects(issue('acme2', 1, 'another id'), { unique: ['tenant', 'number'] });
  await one.pay('acme', '7');
  assert.equal(await two.countPaidSince('acme', new Date(0)), 1);
  assert.equal((await two.list('acme', (await two.list('acme')).next)).items.length, 50);
  await one.closeAccount('acme');
  c.crash(1);
  await c.run(MINUTE_MS);
  assert.deepEqual([(await two.list('acme')).items.length, (await two.list('acme2')).items.length], [0, 1]);
});

await test('a booking with a seat that is taken reserves none of its seats', async () => {
  const [, one, two] = await running(seats);
  await one.book(['12B'], 'Bo');
  await assert.rejects(two.book(['12A', '12B'], 'Ada'), /12B is taken/);
  await one.book(['12A'], 'Cy');
});

await test('a rate limit and its window outlive a node', async () => {
  const [c, one, two] = await running(limiter);
  assert.equal(await one.take('ann', 1, MINUTE_MS), true);
  c.crash(1);
  assert.equal(await two.take('ann', 1, MINUTE_MS), false);
  await c.run(MINUTE_MS);
  assert.equal(await two.take('ann', 1, MINUTE_MS), true);
});

await test('a session lasts while it is used', async (t) => {
  const [c, one, two, three] = await running(sessions);
  const [ann, bob, eve] = await Promise.all(['ann', 'bob', 'eve'].map((user) => one.login(user)));
  await one.logout(eve);
  c.crash(1);
  const { until } = await two.find(ann);
  const touched = until - 15 * MINUTE_MS;
  const clock = t.mock.method(Date, 'now', () => touched + MINUTE_MS / 2);
  await userOf(two, ann);
  assert.equal((await two.find(ann)).until, until);
  await c.run(2 * MINUTE_MS);
  clock.mock.mockImplementation(() => touched + 2 * MINUTE_MS);
  assert.deepEqual([await userOf(two, ann), await userOf(two, eve)], ['ann', undefined]);
  await c.run(14 * MINUTE_MS);
  assert.deepEqual([await userOf(three, ann), await userOf(three, bob)], ['ann', undefined]);
});

await test('a cache drops a stale key, also after a partition', async () => {
  const [c, one, , three] = await running(caches);
  const cache = new Map();
  keepFresh(three, cache);
  await c.run(1000);
  cache.set('a', 1).set('b', 2);
  await one.invalidate('a');
  await c.run(1000);
  assert.deepEqual([...cache.keys()], ['b']);
  c.partition([1, 2], [3]);
  await one.invalidate('b');
  c.heal();
  assert.ok(await c.runUntil(() => cache.size === 0));
});

await test('a report is repeated with the same id until it succeeds', async () => {
  const [c, one, two] = await running(visits);
  const attempts = [];
  c.actions.fake(visits, {
    report({ id }, count) {
      if (count > 0 && attempts.push([id, count]) === 1) throw new Error('down');
    },
  });
  await Promise.all([one.count(), two.count()]);
  c.crash(1);
  await c.run(21 * MINUTE_MS);
  const [[id]] = attempts;
  assert.deepEqual(attempts, [
    [id, 2],
    [id, 2],
  ]);
});

await test('the job of a dead worker goes to another', async () => {
  const [c, one, two] = await running(queue);
  await two.add('mail');
  const job = await one.take(MINUTE_MS);
  assert.equal(job.body, 'mail');
  c.crash(1);
  assert.equal(await two.take(1000), undefined);
  await c.run(MINUTE_MS);
  assert.deepEqual(await two.take(1000), job);
  await two.done(job.id);
  await c.run(2000);
  assert.equal(await two.take(1000), undefined);
});

await test('a list of watched ranges hides no row, and doubles none', async () => {
  const [c, one, two] = await running(feed);
  const keys = Array.from({ length: 70 }, (_, at) => `${1000 + 2 * at}`);
  for (const key of keys) await one.put(key, '');
  const last = (await two.part(null, null)).at(-1)[0];
  const parts = [];
  const follow = async (at, ...range) => {
    for await (const rows of two.part.watch(...range)) parts[at] = rows.map(([key]) => key);
  };
  void Promise.all([follow(0, null, last), follow(1, last, null)]);
  await one.put('1001', '');
  await c.run(1000);
  assert.deepEqual(parts.flat(), [...keys, '1001'].sort());
  await Promise.all(['1001', '1000', last].map((key) => one.remove(key)));
  await c.run(1000);
  assert.deepEqual(
    parts.flat(),
    keys.slice(1).filter((key) => key !== last),
  );
});

await test('a login works on every replica, and its logout ends the streams there', async () => {
  const settings = { quorum: { handover_timeout: 0 } };
  const members = await join.local(2, { engines: [sessions, notes], settings, log: () => undefined });
  const servers = members.map((member) => site(member, async ({ name }) => name).listen(0, '127.0.0.1'));
  try {
    await Promise.all(servers.map((server) => once(server, 'listening')));
    await Promise.all(members.map(({ ready }) => ready));
    const [here, there] = servers.map((server) => `http://127.0.0.1:${server.address().port}`);
    const form = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":"ann"}' };
    const headers = { cookie: (await fetch(`${here}/login`, form)).headers.get('set-cookie').split(';')[0] };
    const stream = await fetch(`${there}/api/notes/events/sent`, { headers });
    assert.equal(stream.status, 200);
    await fetch(`${here}/logout`, { method: 'POST', headers });
    assert.match(await stream.text(), /streams were ended/);
    assert.equal((await fetch(`${there}/api/notes/send`, { method: 'POST', headers })).status, 401);
  } finally {
    for (const server of servers) server.close().closeAllConnections();
    await Promise.all(members.map((member) => member.close()));
  }
});
