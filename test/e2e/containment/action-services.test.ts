import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { LocksClient } from '@coterie/engine-locks/client';
import { describeEngine, type EngineClient, serviceOf, use } from '@coterie/sdk/define';
import { describeWith, freeUdpPorts, program, temporaryFolder, until } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { writePlugin } from '../author/small-plugins.js';

const PATIENCE = 30_000;

/** One driver as two services. Like `pg`, it calls the methods of a cursor, and the parsers of a query. */
const DB = `
import { existsSync } from 'node:fs';
class Driver {
  pid = process.pid;
  async query(query) {
    await null;
    return query.submit?.() ?? query.types?.parserOf()('7') ?? [{ value: JSON.stringify(query) }];
  }
  refuse() { throw new define.TerminalError('never'); }
  dropLater() { setTimeout(() => { throw new Error('the connection has dropped'); }); }
}
const hooks = (name) => ({
  perProcess: true,
  start({ log, config }) {
    if (existsSync(config.section.outage ?? '')) throw new Error('the server is down');
    log.info(name + ' starts in ' + process.pid);
  },
  stop: ({ log }) => log.info(name + ' stops in ' + process.pid),
});
const inject = { log: sdk.Logger, config: sdk.Config };
export const plugin = sdk.definePlugin({ provides: [
  sdk.provide(sdk.token('Shared'), { useClass: Driver }),
  sdk.provide(sdk.token('Driver'), { inject, useFactory: (ports) => Object.assign(new Driver(), ports), scope: 'plugin', ...hooks('driver') }),
  sdk.provide(sdk.token('Own'), {
    inject: { ...inject, driver: sdk.token('Driver') },
    useFactory(ports) {
      ports.config.onReload(({ size }) => { throw new Error('size ' + size + ' in ' + process.pid); });
      return ports;
    },
    forOwner: ({ driver, log }, owner) => ({
      driver,
      acquire: (name) => owner.onEnd(() => log.info('released ' + name)),
      clientOf: (engine) => define.use(engine, owner),
    }),
    ...hooks('pool'),
  }),
] });`;

const JOBS = `
import { EventEmitter } from 'node:events';
class Cursor extends EventEmitter { submit() { return 'submitted'; } read() {} }
const PARSED = { types: { parserOf: () => Number } };
const die = () => process.kill(process.pid, 'SIGKILL');
let kept;
const CASES = {
  values: ({ shared }) => shared.query({ url: new URL('https://example.test/') }),
  cursor: ({ shared }) => shared.query(new Cursor()),
  real: async ({ own: { driver } }) => [await driver.query(new Cursor()), await driver.query(PARSED)],
  signals: ({ locks, signal }, url) => locks.request('fetch', (lock) => fetch(url, { signal: lock.signal }), { signal }).then((response) => response.text()),
  withdrawn: ({ locks }) => locks.request('twice', () => locks.request('twice', () => 'granted', { signal: AbortSignal.timeout(50) })).catch(({ name }) => name),
  terminal: ({ shared, locks }) => locks.request('terminal', () => shared.refuse()).catch((error) => error instanceof define.TerminalError),
  kept: ({ locks }) => (kept ??= locks).request('kept', () => 'granted'),
  pid: ({ own }) => own.driver.pid,
  size: ({ own }) => own.driver.config.section.size,
  owner: ({ own }) => (own.acquire('a client'), own.clientOf(plugin).put('by the service', 1)),
};
export const plugin = define.defineEngine({
  name: 'jobs',
  inject: { shared: sdk.token('Shared'), own: sdk.token('Own'), locks: sdk.Locks },
  tables: { rows: define.table() },
  maxAttempts: { parse: 1, drop: 1, dieWaiting: 1, die: 1, outlast: 1 },
  actionOptions: { outlast: { timeout: 2000 } },
  actions: {
    async run(context, key, name, ...args) {
      const result = await (async () => CASES[name](context, ...args))().catch(String);
      await context.call('put', key, [result]);
    },
    parse: ({ shared }) => shared.query(PARSED),
    drop: ({ own }) => own.driver.dropLater(),
    async dieWaiting({ locks }) {
      void locks.request('dieWaiting', () => undefined);
      await locks.request('a later request', die);
    },
    die,
    outlast: ({ locks }) => locks.request('outlast', ({ signal }) => new Promise(() => signal.addEventListener('abort', () => console.error('the holder was told')))),
  },
  commands: {
    after: ({ after }, name, ...args) => after(0, name, ...args),
    put: ({ rows }, key, value) => (rows.set(key, value), key),
  },
  queries: { get: ({ rows }, key) => rows.get(key) },
});`;

describeWith([program('setpriv')], 'The services of an action, in a daemon', function () {
  this.timeout(4 * PATIENCE);
  let folder: string;
  let cluster: Cluster;
  let jobs: EngineClient;
  let locks: LocksClient;
  let runs = 0;

  before(async () => {
    folder = temporaryFolder('coterie-action-services-');
    const daemon = new DaemonFolder(join(folder, 'daemon'));
    const schema = { type: 'object', properties: { size: { type: 'integer' }, outage: { type: 'string' } } };
    daemon.install(writePlugin(folder, { name: 'db', code: DB, schema }));
    const manifest = { kind: 'engine', service: { number: serviceOf('jobs') } };
    daemon.install(writePlugin(folder, { name: 'jobs', code: JOBS, manifest }));
    const sections = `db {\n size: 1\n outage: ${folder}/outage\n}\n`;
    cluster = await startRing({ nodes: 1, sections, project: () => daemon.folder });
    const on = { runDir: cluster.node(1).runDir, wait: PATIENCE };
    jobs = use(await describeEngine({ name: 'jobs' }, on), on);
    locks = await LocksClient.connect(on);
  });

  after(async () => {
    await Promise.all([jobs?.close(), locks?.close()]);
    await cluster?.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  const log = (): string => cluster.node(1).log();
  const logged = (pattern: string): Promise<void> =>
    until(
      () => new RegExp(pattern, 'i').test(log()),
      () => `${pattern} in ${log().slice(-2000)}`,
      PATIENCE,
    );

  async function resultOf(name: string, ...args: readonly unknown[]): Promise<unknown> {
    const key = `run ${++runs}`;
    await jobs.call('after', 'run', key, name, ...args);
    await until(
      async () => (await jobs.call('get', key)) !== undefined,
      () => log().slice(-2000),
      PATIENCE,
      50,
    );
    return ((await jobs.call('get', key)) as unknown[])[0];
  }

  async function fail(action: string): Promise<void> {
    await jobs.call('after', action);
    await logged(`action ${action} \\d+ failed`);
  }

  const acquire = (name: string): Promise<unknown> =>
    locks.request(name, { signal: AbortSignal.timeout(PATIENCE / 2) }, () => undefined);

  describe('that stay in the node', () => {
    it('get a URL inside JSON, and return a column named value', async () => {
      assert.deepEqual(await resultOf('values'), [{ value: '{"url":"https://example.test/"}' }]);
    });

    it('name perProcess for a cursor and for a parser', async () => {
      assert.match(String(await resultOf('cursor')), /an instance of Cursor cannot pass .*perProcess/);
      await fail('parse');
      assert.match(log(), /action parse .*has not awaited.*perProcess/);
    });

    it('take and give signals', async () => {
      const server = createServer((_, response) => response.end('fetched')).listen(0, '127.0.0.1');
      try {
        await once(server, 'listening');
        assert.equal(
          await resultOf('signals', `http://127.0.0.1:${(server.address() as AddressInfo).port}`),
          'fetched',
        );
        assert.equal(await resultOf('withdrawn'), 'TimeoutError');
      } finally {
        server.close().closeAllConnections();
      }
    });

    it('keep the class of a TerminalError', async () => assert.equal(await resultOf('terminal'), true));

    it('serve a later attempt if a module has kept them', async () => {
      assert.deepEqual([await resultOf('kept'), await resultOf('kept')], ['granted', 'granted']);
    });

    it('release the lock of an attempt that outlasts its timeout', async () => {
      await resultOf('values');
      await jobs.call('after', 'outlast');
      await logged('the holder was told');
      await acquire('outlast');
    });

    it('release the locks of an attempt that dies while it waits for one and holds another', async () => {
      await locks.request('dieWaiting', () => fail('dieWaiting'));
      await acquire('a later request');
      await acquire('dieWaiting');
      assert.doesNotMatch(log(), / threw/);
    });
  });

  describe('with perProcess', () => {
    it('are real objects, which take a cursor and a parser', async () => {
      assert.deepEqual(await resultOf('real'), ['submitted', 7]);
    });

    it('fail the attempt if they cannot start, and start for a later one', async () => {
      await fail('die');
      writeFileSync(join(folder, 'outage'), '');
      const pid = resultOf('pid');
      await logged('the service Driver did not start in the process of the action: the server is down');
      await logged('driver stops in');
      rmSync(join(folder, 'outage'));
      assert.notEqual(await pid, cluster.node(1).pid);
    });

    it('get the owner of each attempt', async () => {
      assert.equal(await resultOf('owner'), 'by the service');
      await logged('released a client');
    });

    it('follow a reload, and own their errors', async () => {
      const pid = Number(await resultOf('pid'));
      const file = join(cluster.folder, '1/corosync.conf');
      writeFileSync(file, readFileSync(file, 'utf8').replace(' size: 1', ' size: 2'));
      process.kill(cluster.node(1).pid, 'SIGHUP');
      await logged(`\\[db *\\].* threw: Error: size 2 in ${pid}`);
      assert.equal(await resultOf('size'), 2);
      await jobs.call('after', 'drop');
      await logged('\\[db *\\].* threw: Error: the connection has dropped');
    });

    it('start once in each process, and stop in the reverse order with the node', async () => {
      // A new process, in which no start has failed.
      await fail('die');
      const pid = Number(await resultOf('pid'));
      await cluster.node(1).stop();
      assert.deepEqual(log().match(new RegExp(`\\w+ (starts|stops)(?= in ${pid}\\b)`, 'g')), [
        'driver starts',
        'pool starts',
        'pool stops',
        'driver stops',
      ]);
    });
  });
});

describe('The services of an action, in a member', function () {
  this.timeout(4 * PATIENCE);
  let app: MemberProject;

  beforeEach(() => {
    app = new MemberProject();
    const imports = `import * as sdk from '@coterie/sdk';\nimport * as define from '@coterie/sdk/define';`;
    writeFileSync(join(app.folder, 'db.mjs'), imports + DB);
    writeFileSync(join(app.folder, 'jobs.mjs'), imports + JOBS);
  });
  afterEach(() => app.remove());

  async function outputOf(joins: string, name: string): Promise<string> {
    const running = app.start(`
      import { plugin as db } from './db.mjs';
      import { plugin as jobs } from './jobs.mjs';
      const engines = [db, jobs];
      ${joins}
      const client = member.use(jobs);
      await client.after('run', 'key', '${name}');
      while (!(await client.get('key'))) await new Promise((resolve) => setTimeout(resolve, 50));
      console.log('result', String(await client.get('key')));
      await member.close();`);
    await running.says(/result/);
    assert.equal(await running.ended(), 0);
    return running.said;
  }

  it('are real objects with perProcess, also from a module of the program', async () => {
    const joins = joining({ members: onPorts(await freeUdpPorts(1)) }).replace('join({', 'join({ engines,');
    assert.match(await outputOf(joins, 'real'), /^result submitted,7$/m);
  });

  it('fail under join.local with what would fail in production', async () => {
    const said = await outputOf('const [member] = await join.local(1, { engines });', 'cursor');
    assert.match(said, /^result .*an instance of Cursor cannot pass .*perProcess/m);
  });
});
