import assert from 'node:assert/strict';
import {
  Clock,
  Cluster,
  Config,
  Counters,
  definePlugin,
  extend,
  extensionPoint,
  inject,
  Links,
  Locks,
  Logger,
  Observations,
  Outbox,
  provide,
  ServiceEngine,
  Timers,
  token,
  type Token,
} from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedPlugin } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

const Url = token<string>('test/Url');
const Pool = token<{ readonly url: string }>('test/Pool');
const Mailer = token<{ readonly from: string }>('test/Mailer');

describe('The services of plugins', () => {
  let events: string[];
  const hooks = (name: string): { start(): Promise<void>; stop(): void } => ({
    async start() {
      await Promise.resolve();
      events.push(`start ${name}`);
    },
    stop: () => void events.push(`stop ${name}`),
  });

  class UrlPool {
    constructor(@inject(Url) readonly url: string) {}
  }

  @ServiceEngine({ name: 'news', service: 2000 })
  class News {
    constructor(@inject(Mailer) readonly mailer: { readonly from: string }) {}

    start(): void {
      events.push('start the engine');
    }

    stop(): void {
      events.push('stop the engine');
    }
  }

  /** Each comes before what it needs. */
  const chain = (start = hooks('mailer').start): SimulatedPlugin[] => [
    { name: 'news', plugin: definePlugin({ engines: [News] }) },
    service(
      'mailer',
      provide(Mailer, {
        inject: { pool: Pool },
        useFactory: ({ pool }) => ({ from: pool.url }),
        ...hooks('mailer'),
        start,
      }),
    ),
    service('pool', provide(Pool, { useClass: UrlPool, ...hooks('pool') })),
    service('url', provide(Url, { useValue: 'db.example', ...hooks('url') })),
  ];

  const refusal =
    (...plugins: SimulatedPlugin[]) =>
    (): void =>
      cluster({ nodes: 1, plugins }).start();

  beforeEach(() => (events = []));

  it('are values, classes or factories, start in the order of their dependencies, and stop in reverse', async () => {
    const c = await started({ nodes: 1, plugins: chain() });
    assert.equal(c.node(1).engine(News).mailer.from, 'db.example');
    c.leave(1);
    await c.run(5000);
    const order = ['url', 'pool', 'mailer', 'the engine'];
    assert.deepEqual(events, [
      ...order.map((name) => `start ${name}`),
      ...order.toReversed().map((name) => `stop ${name}`),
    ]);
  });

  for (const [what, start, message] of [
    [
      'throws',
      () => Promise.reject(new Error('no route')),
      /the service test\/Mailer of mailer did not start: .*no route/,
    ],
    ['hangs', () => new Promise<void>(() => undefined), /the service test\/Mailer of mailer/],
  ] as const)
    it(`keep the node from starting if a start hook ${what}, and those that have started stop`, async () => {
      const c = cluster({ nodes: 1, plugins: chain(start) });
      c.start();
      const node = c.node(1);
      assert.ok(await c.runUntil(() => !node.alive));
      assert.match(c.trace.text(), message);
      assert.deepEqual(
        events.filter((event) => event !== 'stop mailer'),
        ['start url', 'start pool', 'stop pool', 'stop url'],
      );
    });

  it('are collected by an extension point, which may be empty', async () => {
    const Checks = extensionPoint<string>('test/Checks');
    const got: (readonly string[])[] = [];
    const host = service(
      'host',
      provide(token('test/Host'), {
        inject: { checks: Checks },
        useFactory: ({ checks }) => got.push(checks),
      }),
    );
    const a = service('a', extend(Checks, { useValue: 'a1' }), extend(Checks, { useValue: 'a2' }));
    const b = service(
      'b',
      extend(Checks, { inject: { url: Url }, useFactory: ({ url }) => url }),
      provide(Url, { useValue: 'b', scope: 'plugin' }),
    );
    await started({ nodes: 1, plugins: [a, host, b] });
    await started({ nodes: 1, plugins: [host] });
    assert.deepEqual(got, [['a1', 'a2', 'b'], []]);
  });

  it('are named with the key, the token and both packages when they are missing', () => {
    const jobs = defineEngine({
      name: 'jobs',
      inject: { locks: Locks, url: Url },
      tables: { rows: table<number>() },
      commands: {},
    });
    assert.throws(
      refusal(jobs),
      /\(jobs\) injects @coterie\/Locks as "locks", .* Add the plugin @coterie\/engine-locks\./,
    );
    const user = service(
      'user',
      provide(Mailer, { inject: { address: Url }, useFactory: ({ address }) => ({ from: address }) }),
    );
    assert.throws(
      refusal(user, service('owner', provide(Url, { useValue: '', scope: 'plugin' }))),
      /\(user\) injects test\/Url as "address", which owner provides only for itself/,
    );
  });

  it("are refused if the node's own object for their token would hide them", () => {
    const rows = defineEngine({ name: 'rows', tables: { rows: table<number>() }, commands: {} });
    const tokens = { Logger, Config, Counters, Timers, Links, Observations, Cluster, Outbox };
    for (const [name, given] of Object.entries<Token<unknown>>(tokens))
      assert.throws(refusal(service('mine', provide(given, { useValue: {} })), rows), {
        code: 'COTERIE_E_PLUGIN_UNUSED_PROVIDER',
        message: new RegExp(`^plugin mine \\(mine\\) provides ${name}, but the node `),
      });
    const provides = [provide(Logger, { useValue: {} as Logger, scope: 'plugin' })];
    assert.throws(refusal({ name: 'rows', plugin: definePlugin({ engines: [rows.engine], provides }) }), {
      code: 'COTERIE_E_PLUGIN_UNUSED_PROVIDER',
    });
  });

  it('are refused if one plugin provides a token twice', () => {
    for (const scope of ['daemon', 'plugin'] as const)
      assert.throws(
        refusal(service('mine', ...['a', 'b'].map((useValue) => provide(Url, { useValue, scope })))),
        {
          code: 'COTERIE_E_PLUGIN_UNUSED_PROVIDER',
          message: /provides test\/Url twice/,
        },
      );
  });

  it("replace the node's own objects where nothing hides them", async () => {
    const [log, clock] = [{} as Logger, { now: () => 7 } as Clock];
    let received: { log: Logger; clock: Clock; url: string } | undefined;
    const mine = service(
      'mine',
      provide(Logger, { useValue: log, scope: 'plugin' }),
      provide(Clock, { useValue: clock, scope: 'plugin' }),
      provide(Url, { useValue: 'shared' }),
      provide(Url, { useValue: 'private', scope: 'plugin' }),
      provide(token('test/User'), {
        inject: { log: Logger, clock: Clock, url: Url },
        useFactory: (all) => (received = all),
      }),
    );
    await started({
      nodes: 1,
      plugins: [mine, defineEngine({ name: 'rows', tables: { rows: table<number>() }, commands: {} })],
    });
    assert.deepEqual(
      [received?.log === log, received?.clock === clock, received?.url],
      [true, true, 'private'],
    );
  });

  it('are refused in a cycle, and as a promise', () => {
    const url = provide(Url, { inject: { pool: Pool }, useFactory: ({ pool }) => pool.url });
    assert.throws(refusal(service('a', url), service('b', provide(Pool, { useClass: UrlPool }))), {
      code: 'COTERIE_E_INJECT_CYCLE',
    });
    const later = provide(token('test/Later'), { useFactory: () => Promise.reject(new Error('late')) });
    assert.throws(refusal(service('a', later)), /must not be a promise: wait in its start hook/);
  });
});
