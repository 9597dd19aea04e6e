import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { logged, started } from './defined-engines.js';

let runs = 0;
const board = defineEngine({
  name: 'board',
  durable: true,
  tables: { posts: table<{ topic: string; votes: number }>({ indexes: ['topic'] }) },
  commands: {
    put: ({ posts }, key: string, topic: string) => posts.set(key, { topic, votes: 0 }),
    vote: ({ posts }, key: string) => ++posts.get(key)!.votes,
    remove: ({ posts }, key: string) => posts.delete(key),
  },
  queries: {
    votes: ({ posts }, key: string) => (runs++, posts.get(key)?.votes),
    sure: ({ posts }, key: string) => posts.get(key)!.votes,
    about: ({ posts }, topic: string) => (
      runs++,
      Array.from(posts.by('topic').all(topic), ([key]) => key).join()
    ),
    last: ({ posts }, prefix: string) => (
      runs++,
      [...posts.keys({ prefix, reverse: true, limit: 2 })].join()
    ),
    size: ({ posts }) => posts.size,
  },
});

function collect<T>(results: AsyncIterable<T>): T[] {
  const seen: T[] = [];
  void (async () => {
    for await (const result of results) seen.push(result);
  })();
  return seen;
}

describe('a live query', function () {
  this.timeout(60_000);
  let c: SimulatedCluster;
  /** Time does not pass by itself for a loop. */
  const next = async <T>(results: AsyncIterator<T>) => (await Promise.all([results.next(), c.run(200)]))[0];
  beforeEach(async () => void (c = await started([board])));
  afterEach(() => assert.deepEqual(logged(c, /diverged|suspended/), []));

  it('runs once for all that are equal, which come and go by themselves', async () => {
    const writer = c.use(board, 2);
    const readers = Array.from({ length: 100 }, () => c.use(board, 1));
    await writer.put('a', 'x');
    const seen = readers.map((reader) => collect(reader.votes.watch('a')));
    await c.run(500);
    runs = 0;
    await writer.vote('a');
    await c.run(200);
    assert.equal(runs, 1);
    await readers[0]!.close();
    const late = collect(c.use(board, 1).votes.watch('a'));
    await c.run(200);
    await writer.vote('a');
    await c.run(200);
    assert.deepEqual([late, ...seen], [[1, 2], [0, 1], ...seen.slice(1).map(() => [0, 1, 2])]);
  });

  it('gets each new result of rows, absent rows, ranges, indexes and sizes', async () => {
    const [reader, writer] = [c.use(board, 1), c.use(board, 2)];
    const seen = [
      reader.votes.watch('a1'),
      reader.about.watch('x'),
      reader.last.watch('a'),
      reader.size.watch(),
    ].map(collect<unknown>);
    for (const write of [
      () => undefined,
      () => writer.put('a1', 'x'),
      () => writer.vote('a1'),
      () => writer.put('a3', 'y'),
      () => writer.put('a2', 'x'),
      () => writer.remove('a1'),
    ]) {
      await write();
      await c.run(200);
    }
    assert.deepEqual(seen, [
      [undefined, 0, 1, undefined],
      ['', 'a1', 'a1,a2', 'a2'],
      ['', 'a1', 'a3,a1', 'a3,a2'],
      [0, 1, 2, 3, 2],
    ]);
  });

  it('does not run for writes to other rows, or after its loop has ended', async () => {
    const client = c.use(board);
    await Promise.all([client.put('a2', 'x'), client.put('a3', 'x'), client.put('b', 'y')]);
    for (const results of [client.votes.watch('a2'), client.about.watch('x'), client.last.watch('a')])
      collect<unknown>(results);
    const ended = client.votes.watch('b');
    await next(ended);
    await ended.return!();
    await c.run(200);
    runs = 0;
    await Promise.all([client.put('a1', 'y'), client.put('a', 'xx'), client.vote('b'), client.put('c', 'w')]);
    await c.run(200);
    assert.equal(runs, 0);
  });

  it('gives a slow reader only the latest result', async () => {
    const client = c.use(board);
    await client.put('a', 'x');
    const results = client.votes.watch('a');
    assert.equal((await next(results)).value, 0);
    for (let n = 0; n < 20; n++) await client.vote('a');
    await c.run(200);
    assert.equal((await results.next()).value, 20);
  });

  it('shows nothing that is not safe', async () => {
    await c.use(board).put('a', 'x');
    const seen = collect(c.use(board).votes.watch('a'));
    await c.run(200);
    for (const id of [2, 3]) c.disk(id).latency = 2000;
    void c.use(board).vote('a');
    await c.run(1500);
    assert.deepEqual(seen, [0]);
    await c.run(8000);
    assert.deepEqual(seen, [0, 1]);
  });

  it('resumes after a restart and a partition, and never begins with a stale result', async () => {
    const writer = c.use(board, 1);
    await writer.put('a', 'x');
    const seen = collect(c.use(board, 3).votes.watch('a'));
    await c.run(200);
    c.crash(3);
    await writer.vote('a');
    c.start(3);
    await c.settled();
    await c.run(1000);
    c.partition([1, 2], [3]);
    const late = collect(c.use(board, 3).votes.watch('a'));
    await writer.vote('a');
    assert.deepEqual([seen, late], [[0, 1], []]);
    c.heal();
    await c.settled();
    await c.run(1000);
    assert.deepEqual([seen, late], [[0, 1, 2], [2]]);
  });

  it('ends with the error of its query, with its signal, and with its client', async () => {
    const client = c.use(board);
    await client.put('a', 'x');
    const controller = new AbortController();
    const all = [
      client.sure.watch('a'),
      client.withOptions({ signal: controller.signal }).size.watch(),
      client.size.watch(),
    ] as const;
    for (const results of all) await next(results);
    controller.abort();
    await assert.rejects(all[1].next(), { code: 'COTERIE_E_CALL_ABORTED' });
    await client.remove('a');
    await c.run(200);
    await assert.rejects(all[0].next(), { code: 'COTERIE_E_CALL_FAILED' });
    await client.close();
    assert.equal((await all[2].next()).done, true);
  });
});
