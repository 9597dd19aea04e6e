import assert from 'node:assert/strict';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { CfgClient } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient, readKeys } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { SamClient, supervise } from '@coterie/engine-sam/client';
import { remote } from '@coterie/http/client';
import { CsError, value } from '@coterie/sdk';
import { defineEngine, event, use } from '@coterie/sdk/define';
import { backup } from '@coterie/store-leveldb/client';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';

/** The type `never` lets a case pass any value, as a program in JavaScript can. */
type Call = (argument: never) => unknown;

const PROMISE = Promise.resolve('a missing await');
const NO_TEXT = [undefined, NaN, 42, { id: 42 }, PROMISE];
const NO_BYTES = [...NO_TEXT, [1, 256], { length: 2 }];
const NO_NUMBER = [NaN, 'many', { id: 42 }, PROMISE];
const NO_FLAG = ['false', PROMISE];
const NO_FUNCTION = ['work', NaN, { id: 42 }, PROMISE];
const NO_OPTIONS = ['text', NaN, PROMISE];
const NO_VALUE = ['on', 5, NaN, { id: 42 }, PROMISE];
const ONE = value.u32(1);
const BYTE = Uint8Array.of(1);
const engine = defineEngine({ name: 'unused', tables: {}, events: { said: event() }, commands: {} });
const nothing = (): void => undefined;

async function connectAll(runDir: string) {
  const daemon = { runDir };
  const clients = {
    cfg: await CfgClient.connect(daemon),
    checkpoints: await CheckpointsClient.connect(daemon),
    confdb: await ConfdbClient.connect(daemon),
    cpg: await CpgClient.connect(daemon),
    history: await HistoryClient.connect(daemon),
    locks: await LocksClient.connect(daemon),
    objects: await ObjectClient.connect(daemon),
    quorum: await QuorumClient.connect(daemon),
    sam: await SamClient.connect(daemon),
    defined: use(engine, daemon),
  };
  return {
    ...clients,
    daemon,
    group: await clients.cpg.join('group'),
    table: await clients.checkpoints.open('table'),
    object: await clients.objects.root.create('app'),
    close: () => Promise.all(Object.values(clients).map((client) => client.close())),
  };
}

describe('The clients, called from JavaScript', function () {
  this.timeout(120_000);
  const outerRunDir = process.env.COTERIE_RUN_DIR;
  let cluster: Cluster;
  let c: Awaited<ReturnType<typeof connectAll>>;

  before(async () => {
    cluster = await startRing({ nodes: 1 });
    // A client that ignores its options must reach this daemon, and no other one on the machine.
    process.env.COTERIE_RUN_DIR = cluster.node(1).runDir;
    c = await connectAll(cluster.node(1).runDir);
  });

  after(async () => {
    if (outerRunDir === undefined) delete process.env.COTERIE_RUN_DIR;
    else process.env.COTERIE_RUN_DIR = outerRunDir;
    await c?.close();
    await cluster?.dispose(false);
  });

  const sent: [what: string, data: unknown, bytes: number[]][] = [
    ['a string as UTF-8', '{ü}', [123, 195, 188, 125]],
    ['a Uint16Array as its bytes', Uint16Array.of(1, 0x0202, 0x0303).subarray(1), [2, 2, 3, 3]],
    ['a DataView', new DataView(Uint8Array.of(1, 2, 3).buffer, 1), [2, 3]],
    ['an ArrayBuffer', Uint8Array.of(1, 2).buffer, [1, 2]],
    ['an array of bytes, as before', [1, 255], [1, 255]],
    ['an empty buffer, as before', Buffer.alloc(0), []],
  ];
  for (const [what, data, bytes] of sent)
    it(`group.send delivers ${what}`, async () => {
      await using group = await c.cpg.join(what);
      await group.send(data as never);
      for await (const each of group)
        if (each.type === 'deliver') return assert.deepEqual([...each.data], bytes);
      assert.fail('the group has ended');
    });

  it('accept the loose calls that have always worked', async () => {
    // `map` passes an index and an array in place of the options.
    await Promise.all([BYTE].map(c.group.send.bind(c.group) as Call as (data: unknown) => Promise<void>));
    await c.table.set(Buffer.from('key') as never, BYTE, { soon: 1 as never, signal: null as never });
    const [entry] = await Promise.all(
      ['key'].map(c.table.get.bind(c.table) as Call as (key: string) => unknown),
    );
    assert.deepEqual([...(entry as { value: Uint8Array }).value], [1]);
    await c.checkpoints.open('kept', { keepFor: '1000' as never });
    await (await CpgClient.connect({ ...c.daemon, wait: '1000', other: true } as never)).close();
    await c.confdb.set('app.flag', value.u8(true as never));
    assert.deepEqual(await c.confdb.get('app.flag'), value.u8(1));
    assert.equal(
      await c.locks.request('lock', { mode: undefined as never }, ({ mode }) => mode),
      'exclusive',
    );
  });

  const long = 'x'.repeat(2000);
  const limits: [method: string, call: () => Promise<unknown>, limit: RegExp][] = [
    ['cpg.join', () => c.cpg.join(long), /at most 128/],
    ['confdb.set', () => c.confdb.set('no', ONE), /3 to 255 characters/],
    ['confdb.compareAndSet', () => c.confdb.compareAndSet('no', undefined, ONE), /3 to 255 characters/],
    ['locks.acquire', () => c.locks.acquire(long), /at most \d+/],
    ['checkpoints.open', () => c.checkpoints.open(long), /at most 256/],
    ['table.set', () => c.table.set(long, BYTE), /at most \d+/],
  ];
  for (const [method, call, message] of limits)
    it(`${method} names the limit of a name`, () =>
      assert.rejects(call, { csError: CsError.NAME_TOO_LONG, message }));

  const connecting = [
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
  const terms = { command: ['true'], policy: 'quit' } as const;
  const refused: (readonly [method: string, argument: string, wrong: readonly unknown[], call: Call])[] = [
    ...connecting.flatMap((client) => [
      [`${client.name}.connect`, 'options', NO_OPTIONS, (x: never) => client.connect(x)] as const,
      [`${client.name}.connect`, 'wait', NO_NUMBER, (wait: never) => client.connect({ wait })] as const,
    ]),
    ['cpg.join', 'name', NO_BYTES, (x) => c.cpg.join(x)],
    ['cpg.join', 'options', [...NO_OPTIONS, nothing], (x) => c.cpg.join('other', x)],
    ['cpg.join', 'onDeliver', NO_FUNCTION, (onDeliver) => c.cpg.join('other', { onDeliver })],
    ['cpg.join', 'limit', NO_NUMBER, (limit) => c.cpg.join('other', { limit })],
    ['cpg.membership', 'name', NO_BYTES, (x) => c.cpg.membership(x)],
    ['group.send', 'data', NO_BYTES, (x) => c.group.send(x)],
    ['group.send', 'safe', NO_FLAG, (safe) => c.group.send(BYTE, { safe })],
    ['ConfdbClient.connect', 'map', ['Cluster', NaN], (map) => ConfdbClient.connect({ map })],
    ['confdb.get', 'key', NO_TEXT, (x) => c.confdb.get(x)],
    ['confdb.set', 'key', NO_TEXT, (x) => c.confdb.set(x, ONE)],
    [
      'confdb.set',
      'value',
      [...NO_VALUE, undefined, { ...ONE, value: '123' }],
      (x) => c.confdb.set('app.key', x),
    ],
    ['confdb.delete', 'key', NO_TEXT, (x) => c.confdb.delete(x)],
    ['confdb.compareAndSet', 'expected value', NO_VALUE, (x) => c.confdb.compareAndSet('app.key', x, ONE)],
    ['confdb.compareAndSet', 'value', NO_VALUE, (x) => c.confdb.compareAndSet('app.key', undefined, x)],
    ['confdb.adjust', 'step', [...NO_NUMBER, '1', undefined], (x) => c.confdb.adjust('app.key', x)],
    ['confdb.iterate', 'key', NO_TEXT.slice(1), (x) => c.confdb.iterate(x).next()],
    ['confdb.track', 'key', NO_TEXT, (x) => c.confdb.track(x)],
    ['confdb.track', 'prefix', NO_FLAG, (prefix) => c.confdb.track('app.', { prefix })],
    ['readKeys', 'prefixes', [...NO_TEXT, 'app.'], (x) => readKeys(c.daemon.runDir, x)],
    ['object.create', 'name', NO_TEXT, (x) => c.object.create(x)],
    ['object.find', 'name', NO_TEXT.slice(1), (x) => c.object.find(x).next()],
    ['object.get', 'name', NO_TEXT, (x) => c.object.get(x)],
    ['object.set', 'value', NO_VALUE, (x) => c.object.set('key', x)],
    ['object.delete', 'name', NO_TEXT, (x) => c.object.delete(x)],
    ['object.increment', 'name', NO_TEXT, (x) => c.object.increment(x)],
    ['object.decrement', 'name', NO_TEXT, (x) => c.object.decrement(x)],
    ['object.track', 'recursive', NO_FLAG, (recursive) => c.object.track({ recursive })],
    ['checkpoints.open', 'name', NO_BYTES, (x) => c.checkpoints.open(x)],
    ['checkpoints.open', 'keepFor', NO_NUMBER, (keepFor) => c.checkpoints.open('other', { keepFor })],
    ['checkpoints.open', 'create', NO_FLAG, (create) => c.checkpoints.open('other', { create })],
    ['checkpoints.unlink', 'name', NO_BYTES, (x) => c.checkpoints.unlink(x)],
    ['table.get', 'key', NO_BYTES, (x) => c.table.get(x)],
    ['table.get', 'fresh', NO_FLAG, (fresh) => c.table.get('key', { fresh })],
    ['table.set', 'key', NO_BYTES, (x) => c.table.set(x, BYTE)],
    ['table.set', 'table', [...NO_BYTES, 'text'], (x) => c.table.set('key', x)],
    ['table.set', 'ifVersion', NO_NUMBER, (ifVersion) => c.table.set('key', BYTE, { ifVersion })],
    ['table.delete', 'key', NO_BYTES, (x) => c.table.delete(x)],
    ['table.watch', 'options', NO_OPTIONS, (x) => c.table.watch(x)],
    ['locks.acquire', 'name', NO_TEXT, (x) => c.locks.acquire(x)],
    ['locks.acquire', 'mode', ['read', NaN], (mode) => c.locks.acquire('a', { mode, ifAvailable: true })],
    ['locks.acquire', 'steal', NO_FLAG, (steal) => c.locks.acquire('b', { steal })],
    ['locks.request', 'callback', NO_FUNCTION, (x) => c.locks.request('c', x)],
    ['locks.query', 'name', NO_TEXT.slice(1), (x) => c.locks.query(x)],
    ['locks.purge', 'name', NO_TEXT, (x) => c.locks.purge(x)],
    ['locks.leader', 'name', NO_TEXT, (x) => c.locks.leader(x)],
    ['locks.lead', 'work', NO_FUNCTION, (x) => c.locks.lead('d', x)],
    ['quorum.watch', 'signal', [new AbortController(), PROMISE], (signal) => c.quorum.watch({ signal })],
    ['quorum.info', 'node', NO_NUMBER, (x) => c.quorum.info(x)],
    ['quorum.setExpected', 'votes', [...NO_NUMBER, '1', undefined], (x) => c.quorum.setExpected(x)],
    ['quorum.setVotes', 'votes', [...NO_NUMBER, '1', undefined], (x) => c.quorum.setVotes(1, x)],
    ['history.read', 'node', [...NO_NUMBER, '1', undefined], (x) => c.history.read(x, 'log')],
    ['history.read', 'kind', [...NO_TEXT, 'logs'], (x) => c.history.read(1, x)],
    ['history.plugins', 'node', NO_NUMBER, (x) => c.history.plugins(x)],
    ['history.pages', 'kind', NO_TEXT, (x) => c.history.pages(1, x).next()],
    ...(['stop', 'start', 'restart', 'isOutdated', 'move'] as const).map(
      (method) => [`sam.${method}`, 'id', NO_TEXT, (x: never) => c.sam[method](x)] as const,
    ),
    ['supervise', 'command', [...NO_TEXT, 'true'], (command) => supervise({ ...terms, command }, c.daemon)],
    ['supervise', 'interval', NO_NUMBER, (interval) => supervise({ ...terms, interval }, c.daemon)],
    ['backup', 'file', NO_TEXT, (x) => backup(x, c.daemon)],
    ['backup', 'options', NO_OPTIONS, (x) => backup(join(cluster.folder, 'backup'), x)],
    ['use', 'engine', [...NO_TEXT, 'unused'], (x) => use(x, c.daemon)],
    ['use', 'daemon', NO_OPTIONS, (x) => use(engine, x)],
    ['client.withOptions', 'timeout', NO_NUMBER, (timeout) => c.defined.withOptions({ timeout })],
    ['client.on', 'listener', NO_FUNCTION, (x) => c.defined.on('said', x)],
    ['client.onResync', 'listener', NO_FUNCTION, (x) => c.defined.onResync(x)],
    ['remote', 'options', NO_OPTIONS, (x) => remote(x)],
    ['cfg.nodeState', 'node', NO_NUMBER, (x) => c.cfg.nodeState(x)],
    ['cfg.kill', 'node', [...NO_NUMBER, '2', undefined], (x) => c.cfg.kill(x, 'a test')],
    ['cfg.shutdowns', 'options', NO_OPTIONS, (x) => c.cfg.shutdowns(x)],
    ['cfg.shutdown', 'how', ['now', NaN, PROMISE], (x) => c.cfg.shutdown(x)],
  ];
  for (const [method, argument, wrong, call] of refused)
    it(`${method} names a wrong ${argument}, and what it expects`, async () => {
      const message = new RegExp(`${argument}.*(expected|a timeout of|NaN ms)`);
      for (const each of wrong)
        await assert.rejects(
          async () => call(each as never),
          (error: Error) => {
            assert.match(error.message, message, `${inspect(each)} gives: ${error.message}`);
            return true;
          },
          `${inspect(each)} is accepted`,
        );
    });
});
