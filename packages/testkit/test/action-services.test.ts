import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import {
  Database,
  extend,
  extensionPoint,
  Locks,
  Logger,
  Owner,
  ProcessGroups,
  provide,
  Timers,
  token,
  value,
} from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { locksPlugin, type SimulatedCluster } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

class DriverError extends Error {}

class Pool {
  readonly #queries: unknown[] = [];
  readonly #listeners: ((query: unknown) => unknown)[] = [];

  connect(): Promise<Pool> {
    return Promise.resolve(new Pool());
  }

  refuse(): Promise<never> {
    return Promise.reject(new DriverError());
  }

  query(query: unknown): number {
    for (const listener of this.#listeners) listener(query);
    return this.#queries.push(query);
  }

  onQuery(listener: (query: unknown) => unknown): void {
    this.#listeners.push(listener);
  }

  find(matches: (query: unknown) => boolean): unknown {
    return this.#queries.find(matches);
  }
}
const Db = token<Pool>('test/Db');
const Replicas = extensionPoint<Pool>('test/Replicas');

interface Services {
  readonly db: Pool;
  readonly replicas: readonly Pool[];
  readonly log: Logger;
  readonly owner: Owner;
  readonly timers: Timers;
  readonly locks: Locks;
  readonly groups: ProcessGroups;
  readonly database: Database;
  readonly signal: AbortSignal;
}

const jobs = defineEngine({
  name: 'jobs',
  inject: {
    db: Db,
    replicas: Replicas,
    log: Logger,
    owner: Owner,
    timers: Timers,
    locks: Locks,
    groups: ProcessGroups,
    database: Database,
  },
  tables: { rows: table<number>() },
  actions: { work: () => undefined },
  actionOptions: { work: { timeout: 500 } },
  maxAttempts: { work: 1 },
  commands: { begin: ({ after }) => after(0, 'work') },
});

describe('The services of an action, in a simulated cluster', () => {
  let c: SimulatedCluster;

  async function start(perProcess = false): Promise<void> {
    c = await started({
      nodes: 1,
      plugins: [
        locksPlugin,
        service('db', provide(Db, { useClass: Pool, perProcess })),
        service('replicas', extend(Replicas, { useClass: Pool })),
        jobs,
      ],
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
    assert.deepEqual([held.aborted, second, changes], [true, 'granted', 1]);
  });

  it('serve a later attempt if a module has kept them', async () => {
    await start();
    let kept: Locks | undefined;
    const work = ({ locks }: Services): Promise<string> => (kept ??= locks).request('job', () => 'granted');
    assert.deepEqual([await attempt(work), await attempt(work)], ['granted', 'granted']);
  });

  const MISTAKES: Record<string, (services: Services) => unknown> = {
    'an instance of Readable': async ({ db }) => (await db.connect()).query(new Readable()),
    'an instance of Pool': ({ owner }) => owner.child().get(Db).query([new Pool()]),
    'an instance of WeakMap': ({ log, db }) => (log.info.call(log, 'next'), db.query.call(db, new WeakMap())),
    'add braces': ({ db }) => (db.query({}), db.find((query) => query === 1)),
    'more than 67108864 bytes': ({ db }) => db.query(new Uint8Array(2 ** 26)),
  };
  const codeOf = (work: (services: Services) => unknown): Promise<unknown> =>
    attempt((services) =>
      (async () => (await work(services), 'none'))().catch(({ code, message }) => `${code} ${message}`),
    );

  it('throw wherever the proxies of production do', async () => {
    await start();
    for (const [text, mistake] of Object.entries(MISTAKES))
      assert.match(String(await codeOf(mistake)), new RegExp(`^COTERIE_E_SERVICE_VALUE .*${text}`));
    assert.match(String(await codeOf(({ replicas }) => replicas[0]!.query(new Pool()))), /instance of Pool/);
  });

  it('accept the same calls with perProcess', async () => {
    await start(true);
    for (const mistake of Object.values(MISTAKES)) assert.equal(await codeOf(mistake), 'none');
  });

  for (const perProcess of [false, true])
    it(`${perProcess ? 'keep' : 'lose'} the classes of their errors with perProcess: ${perProcess}`, async () => {
      await start(perProcess);
      const isOfDriver = await attempt(({ db }) =>
        db.refuse().catch((error) => error instanceof DriverError),
      );
      assert.equal(isOfDriver, perProcess);
    });

  for (const hasBraces of [false, true])
    it(`${hasBraces ? 'complete' : 'fail'} the attempt if a listener returns ${hasBraces ? 'nothing' : 'a value'}`, async () => {
      await start();
      const seen: unknown[] = [];
      const isAborted = await attempt(async ({ db, locks, signal }) => {
        db.onQuery(hasBraces ? (query) => void seen.push(query) : (query) => seen.push(query));
        db.query('first');
        await locks.request('later', () => undefined).catch(() => undefined);
        return signal.aborted;
      });
      assert.deepEqual([seen, isAborted], [['first'], !hasBraces]);
    });

  it('accept any result from the listeners of built-in services', async () => {
    await start();
    const seen = await attempt(async ({ database, timers, groups, owner, signal }) => {
      const events: string[] = [];
      database.track('test.key', false, () => events.push('track'));
      database.change(() => (database.set('test.key', value.string('a')), events.push('change')));
      const member = await groups.join('team', { message: () => events.push('message') });
      member.send(Uint8Array.of(1));
      timers.timer(() => events.push('timer')).start(100);
      await new Promise<void>((resolve) =>
        owner
          .get(Timers)
          .timer(() => (resolve(), 1))
          .start(200),
      );
      await new Promise<void>((resolve) => timers.timer(resolve).start(10));
      return [signal.aborted, ...events];
    });
    assert.deepEqual(seen, [false, 'change', 'track', 'message', 'timer']);
  });

  it('hand back the result and the error of the work under a lock', async () => {
    await start();
    const [pool, error] = [new Pool(), new DriverError()];
    const [result, thrown] = (await attempt(async ({ locks }) => [
      await locks.request('job', () => pool),
      await locks.request('job', () => Promise.reject(error)).catch((caught: unknown) => caught),
    ])) as unknown[];
    assert.deepEqual([result === pool, thrown === error], [true, true]);
  });

  it('log any value', async () => {
    await start();
    const outcome = await codeOf(({ log, owner }) => {
      const error = Object.assign(new DriverError('refused'), { pool: new Pool(), socket: new Readable() });
      const fields = {
        error,
        pool: new Pool(),
        body: new Readable(),
        tag: Symbol('own'),
        [Symbol('own')]: 1,
      };
      const { warn } = log;
      log.error('failed', fields);
      log.info.apply(log, ['failed', fields]);
      warn('failed', { ...fields, later: Promise.resolve() });
      owner.get(Logger).info('failed', fields);
    });
    assert.equal(outcome, 'none');
  });
});
