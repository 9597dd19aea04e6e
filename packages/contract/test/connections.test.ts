import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { empty } from '@coterie/contract';
import { Connections, connect } from '@coterie/contract/client';
import { until } from '@coterie/test-support';
import { coded } from './coded.js';
import { FakeDaemon, N, SERVICE, event, response } from './fake-daemon.js';

describe('The connections of a client', () => {
  let folder: string;
  let daemon: FakeDaemon;
  let connections: Connections;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coterie-client-'));
    daemon = new FakeDaemon(folder);
    await daemon.listen();
    connections = new Connections({ runDir: folder });
  });
  afterEach(async () => {
    await connections.close();
    await daemon.stop();
    await rm(folder, { recursive: true });
  });

  const service = { service: SERVICE };
  const closed = coded('COTERIE_E_CLIENT_CLOSED');

  /** Numbers from the daemon, over a connection of the loop's own. */
  function numbers(signal?: AbortSignal): AsyncGenerator<number, void> {
    const own = new Connections(connections);
    async function* steps(): AsyncGenerator<number, void> {
      const connection = await own.connect(service, signal);
      for await (const { n } of connection.events(1, N)) yield n;
    }
    return own.loop(steps());
  }

  it('end together, also those that are being made, and there are no more', async () => {
    const one = await connections.connect(service);
    const call = assert.rejects(one.call(0, empty, undefined, empty), closed);
    daemon.greeting = undefined;
    const two = assert.rejects(connections.connect(service), closed);
    await until(() => daemon.greeted === 2);
    await Promise.all([connections.close(), connections.close()]);
    await Promise.all([call, two]);
    assert.equal(await one.closed, undefined);
    await assert.rejects(connections.connect(service), closed);
  });

  it('end a loop that waits, without an error', async () => {
    const loop = numbers();
    const first = loop.next();
    await until(() => daemon.greeted === 1);
    daemon.socket.write(event(5));
    assert.deepEqual(await first, { done: false, value: 5 });
    const waiting = loop.next();
    await connections.close();
    assert.deepEqual(await waiting, { done: true, value: undefined });
    assert.deepEqual(await loop.next(), { done: true, value: undefined });
    assert.deepEqual(await numbers().next(), { done: true, value: undefined });
  });

  it('end with the loop that has made them, whatever it waits for', async () => {
    for (const greeting of [undefined, daemon.greeting]) {
      daemon.greeting = greeting;
      const loop = numbers();
      const waiting = loop.next();
      const before = daemon.greeted;
      await until(() => daemon.greeted > before);
      await loop.return();
      assert.deepEqual(await waiting, { done: true, value: undefined });
      await until(() => daemon.socket.closed);
    }
  });

  it('let a loop throw why it ends, if nobody has ended it', async () => {
    const aborter = new AbortController();
    const aborted = numbers(aborter.signal).next();
    aborter.abort(new Error('enough'));
    await assert.rejects(aborted, /enough/);
    const greeted = daemon.greeted;
    const lost = numbers().next();
    await until(() => daemon.greeted > greeted);
    daemon.socket.destroy();
    await assert.rejects(lost, coded('COTERIE_E_CLIENT_LOST'));
  });

  it('refuse an unknown option of a connection, a call or an iteration, and take the known ones', async () => {
    const unknown = { timeout: 1 } as never;
    const refused = { code: 'COTERIE_E_ARGUMENT', message: /"timeout"/ };
    const options = { runDir: folder, service: SERVICE, requests: undefined, plugin: undefined } as never;
    await assert.rejects(connect({ ...(options as object), timeout: 1 } as never), refused);
    await using connection = await connect(options);
    daemon.onRequest = () => daemon.socket.write(response(2));
    await assert.rejects(connection.call(0, N, { n: 1 }, N, unknown), refused);
    assert.throws(() => connection.collect(() => [], unknown), refused);
    const { signal } = new AbortController();
    await connection.collect(() => [], { limit: 1, signal }).return!();
    const known = { signal, pipelined: true, tail: Uint8Array.of() };
    assert.deepEqual(await connection.call(0, N, { n: 1 }, N, known), { n: 2 });
  });
});
