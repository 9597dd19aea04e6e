/* The real clients, connected to a simulated node. `e2e/unknown-options.test.ts` adds a daemon and a member. */
import assert from 'node:assert/strict';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { AdminClient } from '@coterie/engine-admin/client';
import { CfgClient } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { supervise } from '@coterie/engine-sam/client';
import { httpHandler } from '@coterie/http';
import { remote } from '@coterie/http/client';
import { empty, Locks } from '@coterie/sdk';
import { connect, SOCKET_NAME } from '@coterie/sdk/client';
import { defineEngine, EngineAdmin, EngineInspector, table, use } from '@coterie/sdk/define';
import { ROOT, type StreamServer } from '@coterie/test-support';
import { cluster, locksPlugin, pluginIn, type SimulatedCluster } from '@coterie/testkit';
import { createAdapter } from '@coterie/web/socket.io';
import { runDuring, serve } from './simulated-node.js';

const BYTE = Uint8Array.of(1);
const notes = defineEngine({
  name: 'notes',
  inject: { locks: Locks },
  tables: { rows: table<{ text: string }>().index('text') },
  actions: { tidy: () => undefined },
  commands: { later: ({ after }) => after(0, 'tidy') },
});
const nothing = (): void => undefined;

async function connectAll(daemon: { runDir: string }) {
  const clients = {
    admin: await AdminClient.connect(daemon),
    cfg: await CfgClient.connect(daemon),
    checkpoints: await CheckpointsClient.connect(daemon),
    confdb: await ConfdbClient.connect(daemon),
    cpg: await CpgClient.connect(daemon),
    history: await HistoryClient.connect(daemon),
    locks: await LocksClient.connect(daemon),
    objects: await ObjectClient.connect(daemon),
    quorum: await QuorumClient.connect(daemon),
    connection: await connect({ ...daemon, service: 0 }),
    client: use(notes, daemon),
    data: await EngineAdmin.connect(notes, daemon),
    inspector: await EngineInspector.connect(notes, daemon),
  };
  return {
    ...clients,
    daemon,
    group: await clients.cpg.join('group'),
    table: await clients.checkpoints.open('table'),
    close: () => Promise.all(Object.values(clients).map((client) => client[Symbol.asyncDispose]())),
  };
}

describe('A client', () => {
  let node: SimulatedCluster;
  let server: StreamServer;
  let c: Awaited<ReturnType<typeof connectAll>>;

  const drive = <T>(work: () => T | Promise<T>): Promise<T> => runDuring(node, work);

  before(async () => {
    const checkpoints = await pluginIn(`${ROOT}/packages/engine-checkpoints`);
    node = cluster({ nodes: 1, plugins: [locksPlugin, checkpoints, notes] });
    node.start();
    await node.settled();
    server = await serve(node);
    c = await drive(() => connectAll({ runDir: server.runDir }));
  });

  after(async () => {
    await drive(() => c.close());
    await server[Symbol.asyncDispose]();
  });

  const merged = (known: object, more: object): never => ({ ...known, ...more }) as never;
  const terms = { command: ['true'], policy: 'quit' } as const;
  const http = (): object => ({
    engine: 'notes',
    urls: ['http://127.0.0.1'],
    token: 'unused',
    fetch: assert.fail,
  });

  /** The type `never` lets a case pass any value, as a program in JavaScript can. */
  const methods: Record<string, (options: never) => unknown> = {
    connect: (x) => connect(merged({ ...c.daemon, service: 0 }, x)),
    'connection.call': (x) => c.connection.call(0, empty, undefined, empty, x),
    'LocksClient.connect': (x) => LocksClient.connect(merged(c.daemon, x)),
    'use, as an option of the client': (x) => use(notes, c.daemon, x),
    'use, as an option of the daemon': (x) => use(notes, merged(c.daemon, x)),
    'client.withOptions': (x) => c.client.withOptions(x),
    remote: (x) => remote(merged(http(), x)),
    'remote.withOptions': (x) => remote(merged(http(), {})).withOptions(x),
    httpHandler: (x) => httpHandler(merged({ engines: [notes], authenticate: nothing }, x), c.daemon),
    createAdapter: (x) => createAdapter(c.cpg, x),
    'data.find': (x) => c.data.find('rows', { text: 'a' }, x),
    'data.set': (x) => c.data.set('rows', 'key', { text: 'a' }, x),
    'data.load': (x) => c.data.load('rows', [], x),
    'inspector.rows': (x) => c.inspector.rows('rows', x),
    'inspector.timers': (x) => c.inspector.timers(x),
    'inspector.dropAll': (x) => c.inspector.dropAll('tidy', x),
    'admin.apply': (x) => c.admin.apply('', x),
    'cfg.shutdowns': (x) => c.cfg.shutdowns(x),
    'checkpoints.open': (x) => c.checkpoints.open('other', x),
    'table.get': (x) => c.table.get('key', x),
    'table.set': (x) => c.table.set('key', BYTE, x),
    'table.delete': (x) => c.table.delete('key', x),
    'table.watch': (x) => c.table.watch(x),
    'confdb.track': (x) => c.confdb.track('app.key', x),
    'object.track': (x) => c.objects.root.track(x),
    'cpg.join': (x) => c.cpg.join('other', x),
    'group.send': (x) => c.group.send(BYTE, x),
    'history.read': (x) => c.history.read(1, 'log', x),
    'locks.acquire': (x) => c.locks.acquire('a', x),
    'locks.request': (x) => c.locks.request('a', x, nothing),
    'locks.query': (x) => c.locks.query('a', x),
    'locks.leader': (x) => c.locks.leader('a', x),
    'locks.lead': (x) => c.locks.lead('a', x, nothing),
    'Locks.request of a plugin': (x) =>
      new Promise((resolve) => {
        node.actions.fake(notes, {
          tidy: (context) => resolve(Reflect.get(context, 'locks').request('a', nothing, x)),
        });
        void c.client.later();
      }),
    'quorum.watch': (x) => c.quorum.watch(x),
    'supervise, as a term': (x) => supervise(merged(terms, x), c.daemon),
    'supervise, as an option': (x) => supervise(terms, merged(c.daemon, x)),
  };
  for (const [method, call] of Object.entries(methods))
    it(`refuses an unknown option of ${method}`, () =>
      assert.rejects(
        drive(() => call({ version: 1 } as never)),
        { code: 'COTERIE_E_ARGUMENT', message: /the option "version" is not one of \w+/ },
      ));

  it('accepts the known options', () =>
    drive(async () => {
      const version = await c.table.set('guarded', BYTE, { ifVersion: 0 });
      assert.equal((await c.table.get('guarded', { stale: true }))?.version, version);
      assert.equal(await c.locks.request('a', { mode: 'shared' }, () => 'granted'), 'granted');
    }));

  it('aborts the signal of a lock when its member closes, and lets the member wait for the release', () =>
    drive(async () => {
      let endWork!: () => Promise<void> | undefined;
      const member = { beforeClose: (given: typeof endWork) => ((endWork = given), nothing) };
      const open = Object.assign(() => createConnection(join(server.runDir, SOCKET_NAME)), { member });
      await using locks = await LocksClient.connect({ open });
      const lock = await locks.acquire('recalled');
      assert.equal(lock.signal.aborted, false);
      const ended = endWork();
      assert.deepEqual([lock.signal.aborted, ended instanceof Promise], [true, true]);
      await lock.release();
      await ended;
    }));
});
