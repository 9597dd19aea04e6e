import assert from 'node:assert/strict';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { CoterieError, u32 } from '@coterie/sdk';
import { describeWith, program } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

const isLost = (error: unknown): boolean =>
  error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_LOST';

describeWith([program('setpriv')], 'CheckpointsClient', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  let failed = false;
  const connect = (node = 1) =>
    CheckpointsClient.connect({ runDir: cluster.node(node).runDir, wait: 30_000 });

  before(async () => {
    cluster = await startRing({ nodes: 2, token: 1000 });
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(() => endRing(cluster, failed));

  it('writes long and short values at the same time, and another node has them', async () => {
    await using one = await connect(1);
    await using two = await connect(2);
    const written = await one.open('values', { keepFor: 0 });
    const values = [5_000_000, 10, 0, 700_000, 262_144, 262_145].map((size, i) => Buffer.alloc(size, i + 1));
    await Promise.all(values.map((value, i) => written.set(`${i}`, value)));
    const read = await two.open('values');
    for (const [i, value] of values.entries()) {
      const found = await read.get(`${i}`, { fresh: true });
      assert.equal(Buffer.compare(found!.value, value), 0, `value ${i}`);
    }
    const listed = new Map<string, number>();
    for await (const [key, { value }] of read) listed.set(key, value.length);
    assert.deepEqual([...listed.values()].sort(), values.map(({ length }) => length).sort());
    assert.equal(await read.get('none'), undefined);
    assert.equal(await read.set('0', Buffer.alloc(1), { ifVersion: 1 }), false);
    assert.equal(await read.delete('1'), true);
    assert.equal(await read.delete('1'), false);
  });

  it('follows a table until it is told to stop, and ends entries in time', async () => {
    await using client = await connect();
    const table = await client.open('numbers', { value: u32, keepFor: 0 });
    await table.set('there', 1);
    const heard: string[] = [];
    for await (const change of table.watch()) {
      heard.push(change.kind === 'set' ? `${change.key}=${change.value}` : `${change.key} deleted`);
      if (heard.length === 1) await table.set('short', 2, { ttl: 300 });
      if (heard.length === 3) break;
    }
    assert.deepEqual(heard, ['there=1', 'short=2', 'short deleted']);
    const stop = new AbortController();
    const changes = table.watch({ signal: stop.signal });
    await changes.next();
    setImmediate(() => stop.abort());
    await assert.rejects(changes.next(), { name: 'AbortError' });
  });

  it('ends its loops when it is closed, and its promises when the daemon is gone', async () => {
    const closed = await connect();
    const changes = (await closed.open('empty')).watch();
    const next = changes.next();
    await closed.close();
    assert.equal((await next).done, true);

    await using lost = await connect(2);
    const table = await lost.open('empty');
    const waiting = table.watch();
    await table.set('k', Buffer.alloc(1));
    await waiting.next();
    const [change] = [waiting.next(), cluster.node(2).kill()];
    await assert.rejects(change, isLost);
    await assert.rejects(table.get('k'), isLost);
    assert.ok(isLost(await lost.closed));
    await cluster.start(2);
  });
});
