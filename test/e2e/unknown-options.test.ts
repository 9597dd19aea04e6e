import assert from 'node:assert/strict';
import { AdminClient } from '@coterie/engine-admin/client';
import { CfgClient } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { SamClient, supervise } from '@coterie/engine-sam/client';
import { remote } from '@coterie/http/client';
import { empty } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import { describeEngine, EngineAdmin, EngineInspector, use } from '@coterie/sdk/define';
import { backup } from '@coterie/store-leveldb/client';
import { allClients, BYTE, type Call, engine, nothing, TOKEN } from './all-clients.js';

const CONNECTING = [
  AdminClient,
  CfgClient,
  CheckpointsClient,
  ConfdbClient,
  CpgClient,
  HistoryClient,
  LocksClient,
  ObjectClient,
  QuorumClient,
  SamClient,
];

describe('An unknown option', function () {
  this.timeout(120_000);
  const c = allClients();
  const terms = { command: ['true'], policy: 'quit' } as const;
  const merged = (known: object, more: object): never => ({ ...known, ...more }) as never;

  const methods: Record<string, Call> = {
    ...Object.fromEntries(CONNECTING.map((each) => [`${each.name}.connect`, (x: never) => each.connect(x)])),
    connect: (x) => connect(merged({ service: 0 }, x)),
    'connection.call': async (x) => {
      await using connection = await connect({ service: 0 });
      await connection.call(0, empty, undefined, empty, x);
    },
    'use, as an option of the client': (x) => use(engine, c.member, x),
    'use, as an option of the daemon': (x) => use(engine, x),
    'use, next to the fields of a member': (x) => use(engine, merged(c.member, x)),
    'client.withOptions': (x) => c.client.withOptions(x),
    remote: (x) => remote(merged(c.http, x)),
    'remote.withOptions': (x) => c.remote.withOptions(x),
    'member.http': (x) => c.member.http(merged({ engines: [engine], tokens: { full: TOKEN } }, x)),
    describeEngine: (x) => describeEngine(engine, x),
    backup: (x) => backup(`${c.folder}/backup`, x),
    'EngineAdmin.connect': (x) => EngineAdmin.connect(engine, x),
    'EngineInspector.connect': (x) => EngineInspector.connect(engine, x),
    'data.find': (x) => c.data.find('rows', { text: 'a' }, x),
    'data.set': (x) => c.data.set('rows', 'key', { text: 'a' }, x),
    'data.load': (x) => c.data.load('rows', [], x),
    'data.tryLoad': (x) => c.data.tryLoad('rows', [], x),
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
    'object.track': (x) => c.object.track(x),
    'cpg.join': (x) => c.cpg.join('other', x),
    'group.send': (x) => c.group.send(BYTE, x),
    'history.read': (x) => c.history.read(1, 'log', x),
    'locks.acquire': (x) => c.locks.acquire('a', x),
    'locks.request': (x) => c.locks.request('a', x, nothing),
    'locks.query': (x) => c.locks.query('a', x),
    'locks.lead': (x) => c.locks.lead('a', x, nothing),
    'manager.request': (x) => c.locks.manager.request('a', x, nothing),
    'quorum.watch': (x) => c.quorum.watch(x),
    'supervise, as a term': (x) => supervise(merged(terms, x)),
    'supervise, as an option': (x) => supervise(terms, x),
  };
  for (const [method, call] of Object.entries(methods))
    it(`is refused by ${method}`, () =>
      assert.rejects(async () => call({ version: 1 } as never), {
        code: 'COTERIE_E_ARGUMENT',
        message: /the option "version" is not one of \w+/,
      }));

  for (const options of [{ auth: { id: 'ann' } }, { auth: undefined }, { idempotencyKey: 'once' }])
    it(`such as ${Object.entries(options).join()} makes use and remote refer to withOptions`, () => {
      const { use: useOfMember } = c.member as { use: (...args: unknown[]) => unknown };
      assert.throws(() => use(engine, c.member, options as object), /withOptions/);
      assert.throws(() => useOfMember.call(c.member, engine, options), /withOptions/);
      assert.throws(() => remote(merged(c.http, options)), /withOptions/);
    });

  it('prevents the write that it was meant to guard, and the known option does guard it', async () => {
    const version = await c.table.set('guarded', BYTE);
    await assert.rejects(c.table.set('guarded', Uint8Array.of(2), { version: 0 } as object), /ifVersion/);
    assert.equal(await c.table.set('guarded', Uint8Array.of(2), { ifVersion: 0 }), false);
    assert.equal((await c.table.get('guarded'))?.version, version);
  });

  it('is not seen in a member, or in a member that is spread into known options', async () => {
    await using direct = use(engine, c.member, { timeout: 60_000, callSites: false });
    await using spread = use(engine, merged(c.member, { wait: '60000' }));
    assert.deepEqual([await direct.echo(1), await spread.echo(2)], [1, 2]);
    await (await ConfdbClient.connect(merged(c.member, { map: 'stats' }))).close();
  });
});
