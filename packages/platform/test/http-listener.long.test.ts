import assert from 'node:assert/strict';
import { get, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import type { HttpServer } from '@coterie/contract';
import { freeTcpPort, until } from '@coterie/test-support';
import { SystemHttpListener } from '../dist/http-listener.js';

const HOST = '127.0.0.1';
/** More than the system keeps for a reader that has stopped. */
const LARGE = 64 * 1024 * 1024;

describe('the HTTP listener', () => {
  let port: number;
  let server: HttpServer;
  const sockets: Socket[] = [];

  before(async () => {
    port = await freeTcpPort();
    server = await new SystemHttpListener().listen({ host: HOST, port }, ({ path, query }) => {
      if (path === '/broken') throw new Error('a fault');
      if (path === '/large') return { status: 200, type: 'text/plain', body: 'x'.repeat(LARGE) };
      return { status: 200, type: 'text/plain', body: `${path} ${query.get('q')}` };
    });
  });
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
  });
  after(() => server.close());

  function ask(method: string, path: string): Promise<{ status: number; body: string }> {
    return new Promise((resolve, reject) => {
      const asked = request({ host: HOST, port, method, path, agent: false }, (response) => {
        let body = '';
        response.on('data', (chunk: Buffer) => (body += chunk.toString()));
        response.on('end', () => resolve({ status: response.statusCode!, body }));
      });
      asked.on('error', reject).end();
    });
  }

  /** Opens a connection, and says when it is closed. */
  function open(): { socket: Socket; closed: () => boolean } {
    const socket = connect(port, HOST);
    let closed = false;
    socket.on('error', () => undefined).on('close', () => (closed = true));
    sockets.push(socket);
    return { socket, closed: () => closed };
  }

  const answers = async () => assert.deepEqual(await ask('GET', '/a?q=1'), { status: 200, body: '/a 1' });

  it('answers GET and HEAD only', async () => {
    await answers();
    assert.deepEqual(await ask('HEAD', '/a'), { status: 200, body: '' });
    for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS'])
      assert.equal((await ask(method, '/a')).status, 405, method);
  });

  it('survives an answer that fails', async () => {
    assert.equal((await ask('GET', '/broken')).status, 500);
    await answers();
  });

  it('ends a client that says nothing, one whose headers do not end, and one that does not read', async () => {
    const silent = open();
    const endless = open();
    endless.socket.write('GET / HTTP/1.1\r\nHost: x\r\n');
    const deaf = open();
    deaf.socket.pause();
    deaf.socket.write('GET /large HTTP/1.1\r\nHost: x\r\n\r\n');
    const drip = setInterval(() => endless.socket.write('a: b\r\n'), 100);
    try {
      await until(() => silent.closed() && endless.closed(), 'the end of both connections');
      // It learns of the end when it reads.
      deaf.socket.resume();
      await until(() => deaf.closed(), 'the end of the connection');
      assert.ok(deaf.socket.bytesRead < LARGE);
    } finally {
      clearInterval(drip);
    }
  });

  it('refuses headers of more than 8 KiB', async () => {
    const { socket, closed } = open();
    let said = '';
    socket.on('data', (chunk: Buffer) => (said += chunk.toString()));
    socket.write(`GET / HTTP/1.1\r\na: ${'b'.repeat(10_000)}\r\n\r\n`);
    await until(closed, 'the end of the connection');
    assert.match(said, /^HTTP\/1\.1 431 /);
  });

  it('has four connections at most, and prefers new ones', async () => {
    const clients: ReturnType<typeof open>[] = [];
    for (let i = 0; i < 1000; i++) {
      clients.push(open());
      await new Promise((resolve) => clients.at(-1)!.socket.once('connect', resolve));
    }
    await until(
      () => clients.filter(({ closed }) => !closed()).length <= 4,
      () => `${clients.filter(({ closed }) => !closed()).length} open connections`,
    );
    await answers();
  });

  it('says that a port is taken', async () => {
    const second = new SystemHttpListener().listen({ host: HOST, port }, () => assert.fail('nobody asks'));
    await assert.rejects(second, { code: 'EADDRINUSE' });
  });

  it('disconnects its clients when it closes', async () => {
    const other = await freeTcpPort();
    const closing = await new SystemHttpListener().listen({ host: HOST, port: other }, () => assert.fail());
    const socket = connect(other, HOST);
    sockets.push(socket);
    let closed = false;
    socket.on('error', () => undefined).on('close', () => (closed = true));
    await new Promise((resolve) => socket.once('connect', resolve));
    await closing.close();
    await until(() => closed, 'the end of the connection');
    await assert.rejects(new Promise((_, reject) => get({ host: HOST, port: other }).on('error', reject)), {
      code: 'ECONNREFUSED',
    });
  });
});
