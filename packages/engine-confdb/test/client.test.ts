import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { CsError, value, type DatabaseValue } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { ConfdbClient } from '../dist/client.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { serve } from './serve.js';
import { FakeNode } from './ports.js';

function refusal(csError: number) {
  return (error: unknown) => error instanceof ServiceError && error.csError === csError;
}

describe('ConfdbClient', () => {
  it('reads and writes values of every type', async () => {
    await using daemon = await serve(new FakeNode());
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    const values: DatabaseValue[] = [
      value.u8(200),
      value.i32(-5),
      value.u64(2n ** 63n),
      { type: 9, value: 0.5 },
      value.string('grün'),
      value.string('x'.repeat(16_384)),
      { type: 12, value: Uint8Array.of(0, 255) },
    ];
    for (const stored of values) {
      await confdb.set('app.key', stored);
      assert.deepEqual(await confdb.get('app.key'), stored);
    }
    await confdb.set('app.key', value.u8(1));
    await confdb.adjust('app.key', 4);
    assert.deepEqual(await confdb.get('app.key'), value.u8(5));
    assert.deepEqual([await confdb.delete('app.key'), await confdb.delete('app.key')], [true, false]);
    assert.equal(await confdb.get('app.key'), undefined);
  });

  it("does not fill a tracker's buffer with the events of another", async () => {
    const node = new FakeNode();
    await using daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    const [idle, busy] = [await confdb.track('app.idle'), await confdb.track('app.busy')];
    for (let round = 0; round < 9; round++) {
      for (let n = 0; n < 1000; n++) node.database.set('app.busy', value.u32(n));
      await confdb.get('app.busy');
      for (let n = 0; n < 1000; n++) await busy.next();
    }
    await confdb.set('app.idle', value.u8(1));
    assert.equal((await idle.next()).value?.key, 'app.idle');
  });

  it('rejects with the answer of the service', async () => {
    const node = new FakeNode();
    node.database.protect('lock.ed', false);
    await using daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    await assert.rejects(confdb.set('lock.ed', value.u8(1)), refusal(CsError.ACCESS));
    await assert.rejects(confdb.set('no', value.u8(1)), refusal(CsError.NAME_TOO_LONG));
    await assert.rejects(confdb.adjust('not.there', 1), refusal(CsError.NOT_EXIST));
  });

  it('iterates over a prefix, and ends the iteration in the daemon', async () => {
    const node = new FakeNode();
    for (const key of ['app.b', 'app.a', 'other']) node.database.set(key, value.string(key));
    await using daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir, stale: true });
    const seen: string[] = [];
    for await (const { key, value } of confdb.iterate('app.')) seen.push(`${key}=${String(value.value)}`);
    assert.deepEqual(seen, ['app.a=app.a', 'app.b=app.b']);
    for (let count = 0; count < 100; count++) {
      for await (const { key } of confdb.iterate()) {
        assert.equal(key, 'app.a');
        break;
      }
    }
  });

  it('waits until the cluster map is current, unless it reads local keys or accepts old values', async () => {
    await using daemon = await serve(new FakeNode());
    let oldReads = 0;
    const isCurrent = mock.getter(ReplicatedMap.prototype, 'isCurrent', () => !oldReads || !oldReads--);
    using _ = { [Symbol.dispose]: () => isCurrent.mock.restore() };
    for (const stale of [false, true]) {
      await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir, stale });
      const list = (prefix?: string) => () => confdb.iterate(prefix).next();
      const shared = [() => confdb.get('cluster.none'), list(), list('clu'), list('cluster.a')];
      for (const read of [...shared, () => confdb.get('app.a'), list('clusters'), list('ster.')]) {
        oldReads = 2;
        await read();
        assert.equal(oldReads, !stale && shared.includes(read) ? 0 : 2);
      }
    }
  });

  it('tracks a key and a prefix over one connection', async () => {
    const node = new FakeNode();
    const before = node.database.activeTrackers.size;
    await using daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    const one = await confdb.track('app.one');
    const all = await confdb.track('app.', { prefix: true });
    node.database.set('app.two', value.u8(2));
    node.database.set('app.one', value.u8(1));
    node.database.delete('app.one');
    assert.deepEqual((await one.next()).value, {
      kind: 'add',
      key: 'app.one',
      old: undefined,
      value: value.u8(1),
    });
    const kinds: string[] = [];
    for await (const { kind, key } of all) {
      kinds.push(`${kind} ${key}`);
      if (kinds.length === 3) break;
    }
    assert.deepEqual(kinds, ['add app.two', 'add app.one', 'delete app.one']);
    await one.return();
    assert.equal(node.database.activeTrackers.size, before);
  });

  it('tracks until the loop ends or the client is closed, even while it waits', async () => {
    const node = new FakeNode();
    const before = node.database.activeTrackers.size;
    await using daemon = await serve(node);
    const confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    const unread = await confdb.track('app.one');
    const read = await confdb.track('app.one');
    const waiting = read.next();
    await Promise.all([unread.return(), read.return()]);
    assert.deepEqual(await waiting, { done: true, value: undefined });
    assert.equal(node.database.activeTrackers.size, before);
    const last = (await confdb.track('app.one')).next();
    await Promise.all([confdb.close(), confdb.close()]);
    assert.deepEqual(await last, { done: true, value: undefined });
  });

  it('lets loops end after the daemon has gone away', async () => {
    const node = new FakeNode();
    node.database.set('app.one', value.u8(1));
    const daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir });
    const changes = await confdb.track('app.one');
    for await (const { key } of confdb.iterate('app.')) {
      assert.equal(key, 'app.one');
      await daemon[Symbol.asyncDispose]();
      break;
    }
    await assert.rejects(changes.next(), { code: 'COTERIE_E_CLIENT_LOST' });
  });

  it('can use the map of statistics', async () => {
    const node = new FakeNode();
    node.database.set('stats.srp.mcast_tx', value.u64(5n));
    await using daemon = await serve(node);
    await using confdb = await ConfdbClient.connect({ runDir: daemon.runDir, map: 'stats' });
    assert.deepEqual(await confdb.get('stats.srp.mcast_tx'), value.u64(5n));
    await assert.rejects(confdb.set('stats.mine', value.u8(1)), refusal(CsError.ACCESS));
  });
});
