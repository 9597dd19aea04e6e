import assert from 'node:assert/strict';
import fc from 'fast-check';
import { CsError, value } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import { FakeClient } from '@coterie/test-support';
import { ObjectTree, type TreeObject } from '../dist/object-tree.js';
import { NO_GUARD } from '../dist/map-channel.js';
import { ObjectsEngine } from '../dist/objects.js';
import { ROOT } from '../dist/objects-wire.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { CountingDatabase } from './ports.js';

function treeOf(...keys: string[]): { tree: ObjectTree; database: CountingDatabase } {
  const database = new CountingDatabase();
  for (const key of keys) database.set(key, value.u8(1));
  return { tree: new ObjectTree(database), database };
}

function paths(tree: ObjectTree, handle: bigint): string[] {
  return tree.children(tree.find(handle)!).map(({ path }) => path);
}

describe('The tree of objects', () => {
  it('is made from keys, with numbers to distinguish objects of the same name', () => {
    const { tree } = treeOf(
      ...['totem.token', 'totem.interface.0.port', 'nodelist.node.10.name', 'nodelist.node.9.name'],
      ...['nodelist.local_node_pos', 'uidgid.uid.1000'],
    );
    assert.deepEqual(paths(tree, ROOT), ['nodelist', 'totem', 'uidgid']);
    const [nodelist, totem, uidgid] = tree.children(tree.find(ROOT)!);
    assert.deepEqual(paths(tree, nodelist!.handle), ['nodelist.node.9', 'nodelist.node.10']);
    assert.deepEqual(tree.keys(nodelist!), ['local_node_pos']);
    const [link] = tree.children(totem!);
    assert.deepEqual([link!.name, link!.path, tree.parent(link!)], ['interface', 'totem.interface.0', totem]);
    const [uid] = tree.children(uidgid!);
    assert.deepEqual([uid!.path, tree.keys(uid!), tree.children(uid!)], ['uidgid.uid', ['1000'], []]);
  });

  it("names the daemon's objects by their node ids", () => {
    const { tree } = treeOf('runtime.members.10.status', 'runtime.members.9.status');
    const [members] = tree.children(tree.children(tree.find(ROOT)!)[0]!);
    assert.deepEqual([members!.path, tree.keys(members!)], ['runtime.members', []]);
    assert.deepEqual(
      tree.children(members!).map((node) => [node.name, tree.keys(node), tree.parent(node)]),
      ['9', '10'].map((id) => [id, ['status'], members]),
    );
  });

  it('has an object while there are keys below it, and a created one until it is destroyed', () => {
    const { tree, database } = treeOf('app.key');
    const root = tree.find(ROOT)!;
    const [implied] = tree.children(root);
    const second = tree.create(root, 'app')!;
    assert.equal(second.path, 'app.0');
    database.delete('app.key');
    assert.equal(tree.find(implied!.handle), undefined);
    assert.equal(tree.find(second.handle), second);
    assert.deepEqual(paths(tree, ROOT), ['app.0']);
    assert.equal(tree.forget(second), true);
    assert.equal(tree.find(second.handle), undefined);
    database.set('app.0.key', value.u8(1));
    assert.notEqual(tree.children(root)[0]!.handle, second.handle);
  });

  it('gives the same answers with its index as with searches of the keys', () => {
    const key = fc.constantFrom('a.k', 'a.l', 'a.0.k', 'a.1.k', 'a.1.a.k', 'a.a.0.k', 'b.2.k');
    const step = fc.tuple(fc.constantFrom('set', 'delete', 'create', 'create', 'forget'), key, fc.nat(4));
    const walk = (tree: ObjectTree, object = tree.find(ROOT)!): TreeObject[] => [
      object,
      ...tree.children(object).flatMap((child) => walk(tree, child)),
    ];
    fc.assert(
      fc.property(fc.array(step, { minLength: 30, maxLength: 40 }), (steps) => {
        const { tree: plain, database } = treeOf();
        const indexed = new ObjectTree(database);
        indexed.buildIndex();
        database.track('', true, (change) => indexed.changed(change));
        for (const [kind, name, at] of steps) {
          if (kind === 'set') database.set(name, value.u8(1));
          if (kind === 'delete') database.delete(name);
          const [expected, actual] = [plain, indexed].map((tree) => {
            const object = walk(tree)[at];
            if (object && kind === 'create') tree.create(object, 'a');
            if (object && kind === 'forget' && at > 0) tree.forget(object);
            return walk(tree).map((each) => [each.path, tree.keys(each)]);
          });
          assert.deepEqual(actual, expected);
        }
      }),
      { numRuns: 50 },
    );
  });

  it('refuses names that cannot be part of a key', () => {
    const { tree } = treeOf();
    const root = tree.find(ROOT)!;
    for (const name of ['', 'a.b', 'a b', '7', 'x'.repeat(254)]) {
      assert.equal(tree.create(root, name), undefined, name);
    }
    let count = 0;
    while (tree.create(root, `object-${count}`)) count++;
    assert.equal(count, 4096);
  });
});

describe('confdb', () => {
  it('answers or refuses each request once, whatever its bytes are', () => {
    const handlers = requestHandlers(ObjectsEngine).filter(({ method }) => method !== 'reload');
    const request = fc.record({
      pick: fc.nat(),
      root: fc.boolean(),
      body: fc.uint8Array({ maxLength: 400 }),
    });
    fc.assert(
      fc.property(fc.array(request, { maxLength: 30 }), (requests) => {
        const database = new CountingDatabase();
        database.set('app.key', value.u8(1));
        const engine = new ObjectsEngine(database, new ReplicatedMap(database), undefined);
        const client = new FakeClient();
        engine.onConnect(client);
        for (const { pick, root, body } of requests) {
          const { codec, method } = handlers[pick % handlers.length]!;
          const view = new DataView(body.buffer, body.byteOffset, body.length);
          if (root && body.length >= 8) view.setBigUint64(0, ROOT, true);
          const decoded = codec.decode(view, 0, view.byteLength);
          if (!decoded.ok) continue;
          const handle = engine as unknown as Record<
            string | symbol,
            (word: unknown, client: FakeClient) => void
          >;
          handle[method]!(decoded.value, client);
          assert.equal(client.take().filter(({ kind }) => kind === 'response').length, 1, String(method));
        }
        engine.onDisconnect(client);
        assert.equal(database.activeTrackers.size, 0);
      }),
      { numRuns: 300 },
    );
  });

  /** A program that sends requests, and gets the bodies of the responses. */
  function program(database: CountingDatabase) {
    const engine = new ObjectsEngine(database, new ReplicatedMap(database), undefined);
    const client = new FakeClient();
    engine.onConnect(client);
    const child = (parent: bigint, name: string): bigint => {
      engine.search({ object: parent, name, guard: NO_GUARD }, client);
      engine.next({ search: client.answer().view.getUint32(24, true) }, client);
      return client.answer().view.getBigUint64(24, true);
    };
    return { engine, client, child };
  }

  it('gives numbers of the file as text to clients that want it, and accepts text for them', () => {
    const database = new CountingDatabase();
    database.set('totem.token', value.u32(3000));
    database.set('app.size', value.u32(5));
    const { engine, client, child } = program(database);
    const read = (object: string, name: string) => {
      engine.get({ object: child(ROOT, object), name, guard: NO_GUARD }, client);
      const { view, size } = client.answer();
      return [view.getUint8(24), Buffer.from(view.buffer, 40, size - 40).toString('latin1')];
    };
    assert.deepEqual(read('totem', 'token'), [6, '\xb8\x0b\0\0']);
    engine.readText(undefined, client);
    assert.equal(client.answer().error, CsError.OK);
    assert.deepEqual(read('totem', 'token'), [11, '3000\0']);
    assert.deepEqual(read('app', 'size'), [6, '\x05\0\0\0'], 'no section of the file');
    const totem = child(ROOT, 'totem');
    const replace = (text: string) => {
      engine.set({ object: totem, name: 'token', type: 0, replace: 1, value: Buffer.from(text) }, client);
      return client.answer().error;
    };
    assert.deepEqual([replace('5000\0'), replace('soon\0')], [CsError.OK, CsError.ACCESS]);
    assert.deepEqual(database.get('totem.token'), value.u32(5000));
  });

  it('treats four bytes without a type as an int when it adjusts them', () => {
    const database = new CountingDatabase();
    database.set('app.count', { type: 12, value: Uint8Array.of(255, 255, 255, 255) });
    database.set('app.bytes', { type: 12, value: Uint8Array.of(1, 2, 3) });
    const { engine, client, child } = program(database);
    const add = (name: string, step: number) => {
      engine.adjust({ object: child(ROOT, 'app'), name, step }, client);
      const { error, view, size } = client.answer();
      return error === CsError.OK && size > 24 ? view.getUint32(24, true) : error;
    };
    assert.deepEqual([add('count', 1), add('count', 41), add('bytes', 1)], [0, 41, CsError.ACCESS]);
    assert.deepEqual(database.get('app.count'), { type: 12, value: Uint8Array.of(41, 0, 0, 0) });
  });

  it('does not search all keys when one is added or deleted', () => {
    const database = new CountingDatabase();
    const { engine, client } = program(database);
    engine.track({ object: ROOT, recursive: 1 }, client);
    let searches = 0;
    const keys = database.keys.bind(database);
    database.keys = (prefix) => {
      searches++;
      return keys(prefix);
    };
    for (let n = 0; n < 100; n++) database.set(`app.part.${n}.key`, value.u8(1));
    for (let n = 0; n < 100; n++) database.delete(`app.part.${n}.key`);
    const events = client.take().filter(({ kind }) => kind === 'event');
    // The object app also appears and disappears.
    assert.deepEqual([searches, events.length], [0, 402]);
  });

  it('refuses a reload without a file', () => {
    const database = new CountingDatabase();
    const engine = new ObjectsEngine(database, new ReplicatedMap(database), undefined);
    const client = new FakeClient();
    engine.reload(undefined, client);
    assert.equal(client.answer().error, CsError.ACCESS);
  });
});
