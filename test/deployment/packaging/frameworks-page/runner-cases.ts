/* Test files for Vitest and Jest. Each begins with a header that names the runner's own object `runner`. */

export const HEADERS = {
  vitest: `import { afterEach, expect, test, vi as runner } from 'vitest';`,
  jest: `import { afterEach, expect, test, jest as runner } from '@jest/globals';`,
};

const SHELF = `
import { createServer } from 'node:http';
import { CoterieError, defineEngine, event, join, LocksClient, remote, table, type Member } from 'coterie';
import { cluster } from 'coterie/testkit';
import { z } from 'zod';

const isOwn = ({ at, tags, counts, list }: any) =>
  at instanceof Date && tags instanceof Set && counts instanceof Map && list instanceof Array && list[0] instanceof Object;
const item = () => ({ at: new Date(5), tags: new Set(['a']), counts: new Map([['a', new Date(6)]]), list: [{}] });
const Item = z.object({ at: z.date(), tags: z.set(z.string()), counts: z.map(z.string(), z.date()), list: z.array(z.object({})) });

const shelf = defineEngine({
  name: 'shelf',
  tables: { items: table<any>().index('at'), days: table<number, Date>(), notes: table<unknown>() },
  events: { put: event<any>() },
  internal: { note: ({ notes }, key: string, value: unknown) => void notes.set(key, value) },
  actions: {
    async inspect({ call }, given: any) {
      const error = await call('fail').catch((error: unknown) => error);
      await call('note', 'action', isOwn(given) && error instanceof Error);
    },
  },
  commands: {
    put({ items, days, emit, after }, given: any) {
      items.set('a', given);
      days.set(given.at, 1);
      emit('put', given);
      after(0, 'inspect', given);
      return isOwn(given);
    },
    move({ items }, time: number) { items.get('a').at.setTime(time); },
    later({ after, now }) { after(200, 'note', 'timer', true); return now; },
    fail() { throw new RangeError('no'); },
    echo: (_, value: any) => value,
  },
  queries: {
    item: ({ items }) => items.get('a'),
    isOwn: ({ items, days }) => isOwn(items.get('a')) && [...days.keys()][0] instanceof Date,
    countAt: ({ items }, at: Date) => [...items.by('at').range({ gte: at, lte: at })].length,
    noted: ({ notes }, key: string) => notes.get(key),
  },
  schemas: { put: [Item] },
});

let members: readonly Member[] = [];
const log: string[] = [];
async function start(count = 1) {
  members = await join.local(count, { engines: [shelf], log: (level, line) => void log.push(line) });
  await Promise.all(members.map((member) => member.ready));
  return members[0]!.use(shelf);
}
async function noted(key: string) {
  for await (const value of members[0]!.use(shelf).noted.watch(key)) if (value !== undefined) return value;
}
afterEach(async () => {
  runner.useRealTimers();
  await Promise.all(members.map((member) => member.close()));
});
`;

export const FAKE_TIMERS = `${SHELF}
test('joins, calls, fires timers, locks and leaves under fake timers', async () => {
  runner.useRealTimers();
  const realTime = Date.now();
  runner.useFakeTimers({ now: 0 });
  const client = await start(2);
  expect(await Promise.all([1, 2, 3].map((n) => client.echo(n)))).toEqual([1, 2, 3]);
  expect(await Promise.all([client.echo(4), client.echo(5).then(() => client.echo(6))])).toEqual([4, 6]);
  expect(await client.later()).toBeGreaterThan(realTime - 60_000);
  expect(await noted('timer')).toBe(true);
  const locks = await LocksClient.connect(members[1]!);
  await (await locks.acquire('a')).release();
  await locks.close();
  expect((await members[0]!.health()).ready).toBe(true);
  await Promise.all(members.map((member) => member.close()));
  expect(runner.getTimerCount()).toBe(0);
}, 60_000);

test('keeps the client of a member in another thread working during and after fake timers', async () => {
  runner.useRealTimers();
  members = await join.local(1, { thread: 'worker' });
  const locks = await LocksClient.connect(members[0]!);
  const lock = () => Promise.all(['a', 'b', 'c'].map(async (name) => (await locks.acquire(name)).release()));
  runner.useFakeTimers();
  await lock();
  runner.useRealTimers();
  await lock();
  await locks.close();
}, 60_000);

test('accepts dates from before, during and after fake timers, but no subclass', async () => {
  runner.useRealTimers();
  const client = await start();
  const before = new Date(1);
  runner.useFakeTimers({ now: 2 });
  const during = new Date();
  expect((await client.echo([before, during])).map(Number)).toEqual([1, 2]);
  expect(await client.put(item())).toBe(true);
  runner.useRealTimers();
  expect((await client.echo([before, during])).map(Number)).toEqual([1, 2]);
  await expect(client.echo(new (class Day extends Date {})())).rejects.toThrow(/plain data/);
}, 60_000);

test('simulates a cluster under fake timers', async () => {
  runner.useFakeTimers();
  const simulated = cluster({ nodes: 2, plugins: [shelf] });
  simulated.start();
  await simulated.settled();
  expect(await simulated.use(shelf, 1).echo(1)).toBe(1);
}, 60_000);`;

export const CLASSES = `${SHELF}
test("gives handlers, actions and callers instances of the test's classes", async () => {
  const client = await start(2);
  const emitted = new Promise((resolve) => client.on('put', resolve));
  expect(await client.put(item())).toBe(true);
  expect(await client.isOwn()).toBe(true);
  expect(await members[1]!.use(shelf).item()).toStrictEqual(item());
  expect(await emitted).toStrictEqual(item());
  expect(await noted('action')).toBe(true);
  await client.move(7);
  expect([await client.countAt(new Date(5)), await client.countAt(new Date(7))]).toEqual([0, 1]);
  await expect(client.put({ ...item(), at: 'today' })).rejects.toThrow(/expected date/);
}, 60_000);

test("rejects with instances of the test's Error", async () => {
  const error: any = await (await start()).fail().catch((error: unknown) => error);
  expect([error instanceof Error, error instanceof CoterieError, error.cause instanceof Error]).toEqual([true, true, true]);
  expect([error instanceof TypeError, new Error() instanceof CoterieError]).toEqual([false, false]);
}, 60_000);

test('keeps the types of a result over HTTP', async () => {
  await (await start()).put(item());
  const token = 'uT4mZ81qkXw0hLc93bRe';
  const server = createServer(members[0]!.http({ engines: [shelf], tokens: { full: token } }));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const client = remote<typeof shelf>({ engine: 'shelf', urls: ['http://127.0.0.1:' + (server.address() as any).port], token });
  const { at, counts } = await client.item().finally(() => server.close().closeAllConnections());
  expect([at.getTime(), counts.get('a').getTime()]).toEqual([5, 6]);
}, 60_000);

test("leaves the test's classes alone", () => {
  for (const type of [Object, Array, Date, Map, Set, Error, TypeError])
    expect(Object.hasOwn(type, Symbol.hasInstance)).toBe(false);
  for (const type of [Date, Map, Error]) expect(Object.getPrototypeOf(type.prototype)).toBe(Object.prototype);
});`;

/** For the environments that replace global classes with those of a web page. */
export const PAGE_GLOBALS = `
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { CpgClient, defineEngine, join, LocksClient, remote, table, type Member } from 'coterie';
import { cluster } from 'coterie/testkit';

const steps: string[] = [];
const files = defineEngine({
  name: 'files',
  tables: { files: table<Uint8Array>() },
  actions: {
    async wait({ signal }) {
      steps.push('began');
      await sleep(600_000, undefined, { signal }).catch((error) => steps.push(error.name));
    },
  },
  commands: {
    put: ({ files }, bytes: Uint8Array) => (files.set('a', bytes), bytes),
    start: ({ after }) => after(0, 'wait'),
    stop: ({ cancel }, job: number) => cancel(job, { abort: true }),
  },
  queries: { get: ({ files }) => files.get('a') },
});

let members: readonly Member[] = [];
async function start() {
  members = await join.local(1, { engines: [files] });
  await members[0]!.ready;
  return members[0]!;
}
afterEach(() => Promise.all(members.map((member) => member.close())));

const samples = () => [Buffer.from([1, 2]), new Uint8Array([3, 4]), new TextEncoder().encode('ab')];

test('takes bytes as arguments, rows and messages', async () => {
  const member = await start();
  const client = member.use(files);
  const cpg = await CpgClient.connect(member);
  const group = await cpg.join('g');
  for (const [at, bytes] of samples().entries()) {
    const result = await client.withOptions({ idempotencyKey: 'key-' + at }).put(bytes);
    expect([Buffer.isBuffer(result), ...result]).toEqual([at === 0, ...bytes]);
    expect([...(await client.get())!]).toEqual([...bytes]);
    await group.send(bytes);
  }
  expect(await client.put(new Uint8Array([5]))).toStrictEqual(new Uint8Array([5]));
  await expect(client.put(new Uint16Array(1) as never)).rejects.toThrow(/plain data/);
  await cpg.close();
}, 60_000);

test('keeps the types of bytes over HTTP', async () => {
  const token = 'uT4mZ81qkXw0hLc93bRe';
  const server = createServer((await start()).http({ engines: [files], tokens: { full: token } }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = 'http://127.0.0.1:' + (server.address() as any).port;
  // The fetch of happy-dom enforces the same-origin policy.
  (globalThis as any).happyDOM?.setURL(url);
  const client = remote<typeof files>({ engine: 'files', urls: [url], token });
  for (const [at, bytes] of samples().entries()) {
    const result = await client.put(bytes);
    expect([Buffer.isBuffer(result), ...result]).toEqual([at === 0, ...bytes]);
  }
  server.close().closeAllConnections();
}, 60_000);

test('takes bytes in a simulated cluster', async () => {
  const simulated = cluster({ nodes: 2, plugins: [files] });
  simulated.start();
  await simulated.settled();
  for (const bytes of samples()) expect([...(await simulated.use(files).put(bytes))]).toEqual([...bytes]);
}, 60_000);

test('aborts the signal of a cancelled job', async () => {
  const client = (await start()).use(files);
  const job = await client.start();
  await runner.waitUntil(() => steps.length > 0, 30_000);
  await client.stop(job);
  await runner.waitUntil(() => steps.length > 1, 30_000);
  expect(steps).toEqual(['began', 'AbortError']);
}, 90_000);

test("obeys the test's signals, and aborts its own", async () => {
  const member = await start();
  const [locks, rival] = [await LocksClient.connect(member), await LocksClient.connect(member)];
  const lock = await locks.acquire('a');
  const controller = new AbortController();
  const waiting = rival.acquire('a', { signal: controller.signal });
  await sleep(10);
  controller.abort(new Error('enough'));
  await expect(waiting).rejects.toThrow(/enough/);
  await Promise.all([once(lock.signal, 'abort'), locks.close(), rival.close()]);
}, 60_000);`;
