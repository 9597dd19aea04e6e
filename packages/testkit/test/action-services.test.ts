import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { Database, Locks, ProcessGroups, provide, token, value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { locksPlugin, type SimulatedCluster } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

class Pool {
  readonly #queries: unknown[] = [];

  connect(): Promise<Pool> {
    return Promise.resolve(new Pool());
  }

  query(query: unknown): number {
    return this.#queries.push(query);
  }

  find(matches: (query: unknown) => boolean): unknown {
    return this.#queries.find(matches);
  }
}
const Db = token<Pool>('test/Db');

interface Services {
  readonly db: Pool;
  readonly locks: Locks;
  readonly groups: ProcessGroups;
  readonly database: Database;
  readonly signal: AbortSignal;
}

const jobs = defineEngine({
  name: 'jobs',
  inject: { db: Db, locks: Locks, groups: ProcessGroups, database: Database },
  tables: { rows: table<number>() },
  actions: { work: () => undefined },
  actionOptions: { work: { timeout: 500 } },
  maxAttempts: { work: 1 },
  commands: { begin: ({ after }) => after(0, 'work') },
});

describe('The services of an action, in a simulated cluster', () => {
  let c: SimulatedCluster;
  let warnings: string[];
  const note = ({ message }: Error): void => void warnings.push(message);

  async function start(perProcess = false): Promise<void> {
    c = await started({
      nodes: 1,
      plugins: [locksPlugin, service('db', provide(Db, { useClass: Pool, perProcess })), jobs],
    });
  }

  /** Returns the result of one attempt, or undefined if it has none. */
  async function attempt(work: (services: Services) => unknown, ms = 600): Promise<unknown> {
    let result: unknown;
    c.actions.fake(jobs, { work: async (context) => (result = await work(context as never)) });
    await c.use(jobs).begin();
    await c.run(ms);
    await setImmediate();
    return result;
  }

  beforeEach(() => {
    warnings = [];
    process.on('warning', note);
  });
  afterEach(() => void process.off('warning', note));

  it('lose their locks, groups and listeners with the attempt', async () => {
    await start();
    let changes = 0;
    let held!: AbortSignal;
    await attempt(async ({ locks, groups, database }) => {
      database.onChange(['test.'], () => changes++);
      database.set('test.key', value.string('first'));
      await groups.join('team', {});
      await locks.request('job', ({ signal }) => new Promise(() => (held = signal)));
    }, 6000);
    const second = await attempt(async ({ locks, groups, database, signal }) => {
      database.set('test.key', value.string('second'));
      await groups.join('team', {});
      return locks.request('job', () => 'granted', { signal });
    });
    assert.deepEqual([held.aborted, second, changes, warnings], [true, 'granted', 1, []]);
  });

  it('serve a later attempt if a module has kept them', async () => {
    await start();
    let kept: Locks | undefined;
    const work = ({ locks }: Services): Promise<string> => (kept ??= locks).request('job', () => 'granted');
    assert.deepEqual([await attempt(work), await attempt(work)], ['granted', 'granted']);
  });

  async function needsRealObject({ db }: Services): Promise<boolean> {
    const client = await db.connect();
    const cursor = new Readable();
    client.query(cursor);
    db.query({ types: { parserOf: () => Number } });
    db.query([new Pool()]);
    return client.find((query) => query === cursor) === cursor;
  }

  it('work, but warn of what would fail in production', async () => {
    await start();
    assert.equal(await attempt(needsRealObject), true);
    const expected = [
      /db.connect\(\).query: in production, an instance of Readable cannot pass.*perProcess/,
      /db.query: in production, a callback .*perProcess/,
      /db.query: in production, an instance of Pool arrives without its class.*perProcess/,
      /db.connect\(\).find: in production, a callback .*perProcess/,
    ];
    assert.equal(warnings.length, expected.length, warnings.join('\n'));
    expected.forEach((pattern, at) => assert.match(warnings[at]!, pattern));
  });

  it('cause no warning with perProcess', async () => {
    await start(true);
    assert.deepEqual([await attempt(needsRealObject), warnings], [true, []]);
  });
});
