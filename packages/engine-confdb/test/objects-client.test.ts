import assert from 'node:assert/strict';
import { CsError, value, type Client, type ConfigurationFile } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import { ServiceError } from '@coterie/sdk/client';
import { type StreamServer } from '@coterie/test-support';
import { ObjectClient, type ConfdbObject, type ObjectChange } from '../dist/objects-client.js';
import { ObjectsEngine } from '../dist/objects.js';
import { KeyChange, KeyEvent, ObjectsEvent, ROOT } from '../dist/objects-wire.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { type EngineNode, serve } from './serve.js';
import { CountingDatabase } from './ports.js';

/** The engine of objects, on simulated ports. */
class ObjectsNode implements EngineNode {
  readonly nodeId = 1;
  readonly database = new CountingDatabase();
  errors: string[] = [];
  lastClient: Client | undefined;
  /** How many further reads find that the cluster map may be old. */
  oldReads = 0;
  private readonly map = Object.defineProperty(new ReplicatedMap(this.database), 'isCurrent', {
    get: () => this.oldReads === 0 || this.oldReads-- === 0,
  });
  readonly engine = new ObjectsEngine(this.database, this.map, {
    reload: () => Promise.resolve({ errors: this.errors }),
  } as unknown as ConfigurationFile);

  rawRequest(client: Client, id: number, body: DataView): boolean {
    this.lastClient = client;
    const handler = requestHandlers(ObjectsEngine).find((each) => each.id === id);
    const decoded = handler?.codec.decode(body, 0, body.byteLength);
    if (handler === undefined || !decoded?.ok) return false;
    const engine = this.engine as unknown as Record<string | symbol, (word: unknown, client: Client) => void>;
    engine[handler.method]!(decoded.value, client);
    return true;
  }
}

const refused = (error: unknown) => error instanceof ServiceError && error.csError === CsError.ACCESS;

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

async function take(changes: AsyncGenerator<ObjectChange, void>, count: number): Promise<ObjectChange[]> {
  const list: ObjectChange[] = [];
  while (list.length < count) list.push((await changes.next()).value as ObjectChange);
  return list;
}

describe('ObjectClient', () => {
  let node: ObjectsNode;
  let daemon: StreamServer;
  let objects: ObjectClient;

  beforeEach(async () => {
    node = new ObjectsNode();
    for (const [name, id] of [
      ['alpha', 1],
      ['beta', 2],
    ] as const) {
      node.database.set(`nodelist.node.${id - 1}.name`, value.string(name));
      node.database.set(`nodelist.node.${id - 1}.nodeid`, value.u32(id));
    }
    node.database.set('totem.token', value.u32(1000));
    daemon = await serve(node);
    objects = await ObjectClient.connect({ runDir: daemon.runDir });
  });

  afterEach(async () => {
    await objects.close();
    await daemon[Symbol.asyncDispose]();
  });

  const find = async (above: ConfdbObject, name: string): Promise<ConfdbObject> => {
    const [found] = await all(above.find(name));
    assert.ok(found);
    return found;
  };

  it('finds objects, their parents and their keys', async () => {
    const names = (await all(objects.root.objects())).map(({ name }) => name);
    assert.deepEqual(names, ['nodelist', 'totem']);
    const list = await find(objects.root, 'nodelist');
    const nodes = await all(list.find('node'));
    assert.equal(nodes.length, 2);
    assert.deepEqual(await Promise.all(nodes.map((each) => each.get('name'))), [
      value.string('alpha'),
      value.string('beta'),
    ]);
    assert.deepEqual(await all(nodes[1]!.keys()), [
      { name: 'name', value: value.string('beta') },
      { name: 'nodeid', value: value.u32(2) },
    ]);
    const parent = await nodes[0]!.parent();
    assert.deepEqual([parent.handle, parent.name], [list.handle, 'nodelist']);
    assert.equal((await list.parent()).handle, objects.root.handle);
    assert.deepEqual(await all(objects.root.find('none')), []);
    assert.equal(await nodes[0]!.get('none'), undefined);
  });

  it('waits until the cluster map is current, unless it reads local keys or accepts old values', async () => {
    node.database.set('cluster.shop.visitors', value.u32(1));
    await using stale = await ObjectClient.connect({ runDir: daemon.runDir, stale: true });
    for (const client of [objects, stale]) {
      const { root } = client;
      const [cluster, totem] = [await find(root, 'cluster'), await find(root, 'totem')];
      const shop = await find(cluster, 'shop');
      const shared: (() => Promise<unknown>)[] = [
        () => shop.get('visitors'),
        () => cluster.get('none'),
        () => all(shop.keys()),
        () => all(cluster.objects()),
        () => all(root.find('cluster')),
        () => all(root.objects()),
      ];
      const local: typeof shared = [
        () => totem.get('token'),
        () => all(root.keys()),
        () => all(root.find('totem')),
      ];
      for (const read of [...shared, ...local]) {
        node.oldReads = 2;
        await read();
        assert.equal(node.oldReads, client === objects && !local.includes(read) ? 0 : 2, String(read));
      }
    }
  });

  it('ends all its searches', async () => {
    for (let i = 0; i < 100; i++) for await (const { name } of objects.root.objects()) if (name !== '') break;
    assert.equal((await all(objects.root.objects())).length, 2);
  });

  it('creates, changes and destroys objects', async () => {
    const app = await objects.root.create('app');
    const second = await objects.root.create('app');
    await app.set('colour', value.string('green'));
    await second.set('count', value.u8(5));
    assert.deepEqual(node.database.get('app.colour'), value.string('green'));
    assert.deepEqual(node.database.get('app.0.count'), value.u8(5));
    assert.equal(await second.increment('count'), 6);
    assert.equal(await second.decrement('count'), 5);
    await app.delete('colour');
    await assert.rejects(app.delete('colour'), refused);
    await assert.rejects(app.create('a.b'), refused);
    await assert.rejects(app.increment('colour'), refused);
    await second.destroy();
    assert.equal(node.database.get('app.0.count'), undefined);
    await assert.rejects(second.set('count', value.u8(1)), refused);
    await assert.rejects(second.parent(), refused);
    await assert.rejects(objects.root.destroy(), refused);
    node.database.protect('totem.token', false);
    await assert.rejects((await find(objects.root, 'totem')).destroy(), refused);
  });

  it('reports changes of an object, or of all objects below it', async () => {
    const before = node.database.activeTrackers.size;
    const app = await objects.root.create('app');
    const own = await app.track();
    const deep = await objects.root.track({ recursive: true });
    await app.set('colour', value.string('green'));
    await app.set('colour', value.string('red'));
    await app.delete('colour');
    const part = await app.create('part');
    await part.set('size', value.u16(3));
    await part.destroy();
    const seen = (await take(own, 5)).map((change) =>
      'key' in change ? [change.kind, change.object.handle, change.key, change.value.value] : [change.kind],
    );
    assert.deepEqual(seen, [
      ['add', app.handle, 'colour', 'green'],
      ['modify', app.handle, 'colour', 'red'],
      ['delete', app.handle, 'colour', 'red'],
      ['created'],
      ['destroyed'],
    ]);
    const below = await take(deep, 7);
    assert.deepEqual(
      below.map(({ kind }) => kind),
      ['add', 'modify', 'delete', 'created', 'add', 'delete', 'destroyed'],
    );
    assert.ok(below[3]?.kind === 'created' && below[3].object.handle === part.handle);
    assert.ok(below[4]?.kind === 'add' && below[4].object.name === 'part');
    assert.deepEqual(below[4].value, value.u16(3));
    assert.deepEqual(below[6], { kind: 'destroyed', parent: app.handle, name: 'part' });
    await own.return();
    await deep.return();
    // The daemon notices the end of a connection a little later.
    while (node.database.activeTrackers.size !== before) await objects.root.get('none');
  });

  it('stops tracking when its signal is aborted, and does not track a missing object', async () => {
    const app = await objects.root.create('app');
    const abort = new AbortController();
    const changes = await app.track({ signal: abort.signal });
    const next = changes.next();
    abort.abort(new Error('enough'));
    await assert.rejects(next, /enough/);
    await app.destroy();
    await assert.rejects(app.track(), refused);
  });

  it('ends its loops and their connections when it is closed', async () => {
    const before = node.database.activeTrackers.size;
    const unread = await objects.root.track();
    const read = await objects.root.track();
    const waiting = read.next();
    await Promise.all([unread.return(), read.return()]);
    assert.deepEqual(await waiting, { done: true, value: undefined });
    while (node.database.activeTrackers.size !== before) await objects.root.get('none');
    const last = (await objects.root.track()).next();
    await Promise.all([objects.close(), objects.close()]);
    assert.deepEqual(await last, { done: true, value: undefined });
    await assert.rejects(objects.root.track(), { code: 'COTERIE_E_CLIENT_CLOSED' });
  });

  it('throws in the loop if an event is invalid', async () => {
    const changes = await objects.root.track();
    const key = { parent: ROOT, object: ROOT, objectName: '', keyName: 'odd' };
    node.lastClient!.dispatch(ObjectsEvent.key, KeyEvent, {
      ...key,
      change: KeyChange.add,
      type: 99,
      value: Uint8Array.of(1),
    });
    await assert.rejects(changes.next(), { code: 'COTERIE_E_CLIENT_PROTOCOL' });
  });

  it('reloads the configuration, and reports that to trackers of the root', async () => {
    const changes = await objects.root.track();
    await objects.reload();
    node.errors = ['a mistake'];
    await assert.rejects(objects.reload(), refused);
    node.database.set('config.reload_in_progress', value.u8(1));
    node.database.set('config.reload_status', value.i32(CsError.OK));
    node.database.set('config.reload_in_progress', value.u8(0));
    const phases = (await take(changes, 3)).flatMap((each) => (each.kind === 'reload' ? [each.phase] : []));
    assert.deepEqual(phases, ['start', 'end']);
    await changes.return();
  });
});
