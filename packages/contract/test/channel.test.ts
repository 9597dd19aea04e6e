import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { createConnection, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CsError } from '@coterie/contract';
import {
  Channel,
  Connections,
  ServiceError,
  mayHaveTakenEffect,
  retry,
  type ChannelOptions,
} from '@coterie/contract/client';
import { coded } from './coded.js';
import { FakeDaemon, N, SERVICE, response } from './fake-daemon.js';

describe('A channel', function () {
  this.timeout(20_000);
  let folder: string;
  let daemon: FakeDaemon;
  let connections: Connections;

  /** Starts a daemon that echoes each number, but drops the connection for the first `drops` requests. */
  async function listen(drops = 0): Promise<void> {
    daemon = new FakeDaemon(folder);
    daemon.onRequest = ({ body }) =>
      drops-- > 0 ? daemon.socket.destroy() : daemon.socket.write(response(body.readUInt32LE()));
    await daemon.listen();
  }

  const open = <S = undefined>(options: Partial<ChannelOptions<S>> = {}): Promise<Channel<S>> =>
    Channel.open(connections, { service: SERVICE, ...options });
  const received = (): number[] => daemon.requests.map(({ body }) => body.readUInt32LE());
  const lost = (effect: boolean) => (error: unknown) =>
    coded('COTERIE_E_CLIENT_LOST')(error) && mayHaveTakenEffect(error) === effect;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coterie-client-'));
    connections = new Connections({ runDir: folder });
  });
  afterEach(async () => {
    await connections.close();
    await daemon.stop();
    await rm(folder, { recursive: true });
  });

  it('repeats a read on a new connection, which it prepares first', async () => {
    await listen(1);
    let prepared = 0;
    const channel = await open({ prepare: () => ++prepared });
    assert.deepEqual(await channel.ask(0, N, { n: 5 }, N), { n: 5 });
    assert.deepEqual([received(), channel.state], [[5, 5], 2]);
  });

  it('never sends a write twice, and sends those behind it in their order', async () => {
    await listen(1);
    const channel = await open();
    const [first, ...others] = [1, 2, 3].map((n) => channel.call(0, N, { n }, N));
    await assert.rejects(first!, lost(true));
    await Promise.all(others);
    assert.deepEqual([received(), daemon.greeted], [[1, 2, 3], 2]);
  });

  it('opens on a member whose node ends during the first handshake', async () => {
    await listen();
    let attempts = 0;
    const stream = (): Socket => {
      const socket = createConnection(join(folder, 'coteried.sock'));
      return attempts++ === 0 ? socket.destroy() : socket;
    };
    connections = new Connections({ open: stream });
    await open();
    assert.equal(attempts, 2);
  });

  it('gives up a read that ends each connection', async () => {
    await listen(Infinity);
    await assert.rejects((await open()).ask(0, N, { n: 1 }, N), lost(false));
    assert.equal(received().length, 10);
  });

  it('fails while the daemon is gone, and works when it is back', async () => {
    await listen();
    const channel = await open();
    await daemon.stop();
    await channel.connection.closed;
    await assert.rejects(channel.call(0, N, { n: 1 }, N), lost(false));
    await listen();
    assert.deepEqual(await channel.call(0, N, { n: 2 }, N), { n: 2 });
  });

  it('waits for a daemon that restarts within the grace period, until a signal aborts or it is closed', async () => {
    await listen();
    const channel = await open({ grace: 60_000 });
    const stop = async (): Promise<void> =>
      void (await Promise.all([daemon.stop(), channel.connection.closed]));
    await stop();
    const waiting = channel.call(0, N, { n: 1 }, N);
    await assert.rejects(channel.call(0, N, { n: 2 }, N, { signal: AbortSignal.timeout(50) }), {
      name: 'TimeoutError',
    });
    await listen();
    await waiting;
    assert.deepEqual(received(), [1]);
    await stop();
    const ended = assert.rejects(channel.ask(0, N, { n: 3 }, N), coded('COTERIE_E_CLIENT_CLOSED'));
    await connections.close();
    await ended;
    await listen();
  });

  it('refuses a request that its codec would change', async () => {
    await listen();
    const channel = await open();
    await assert.rejects(channel.call(0, N, { n: -1 }, N), { name: 'TypeError', mayHaveTakenEffect: false });
    assert.throws(() => channel.connection.send(0, N, { n: NaN }), TypeError);
    await channel.call(0, N, { n: 1 }, N);
    assert.deepEqual(received(), [1]);
  });
});

describe('retry', () => {
  const answer = (code: CsError): ServiceError => new ServiceError('COTERIE_E_CLIENT_REQUEST', code, 'x');

  it('repeats after TRY_AGAIN only, which has changed nothing, unlike TIMEOUT', async () => {
    const answers = [CsError.TRY_AGAIN, CsError.TRY_AGAIN, CsError.TIMEOUT, CsError.TRY_AGAIN];
    const request = (): Promise<never> => Promise.reject(answer(answers.shift()!));
    await assert.rejects(retry(request), { csError: CsError.TIMEOUT, mayHaveTakenEffect: true });
    await assert.rejects(retry(request, { timeout: 0 }), {
      csError: CsError.TRY_AGAIN,
      mayHaveTakenEffect: false,
    });
  });

  it('ends with the reason of its signal', async () => {
    const busy = (): Promise<never> => Promise.reject(answer(CsError.TRY_AGAIN));
    await assert.rejects(retry(busy, { signal: AbortSignal.abort(new RangeError('enough')) }), RangeError);
  });
});
