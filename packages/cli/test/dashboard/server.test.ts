import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { until } from '@coterie/test-support';
import { DashboardServer, type Source } from '../../dist/dashboard/server.js';
import type { Listing, Point, Update } from '../../dist/page/update.js';

/** Bytes that no socket takes at once. */
const MUCH = 'x'.repeat(8 * 1024 * 1024);

/** The open connections, each with both of its ends. */
function sockets(): number {
  return process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;
}

/** Tells browsers what a test says. */
class Told implements Source {
  points: Point[] = [];
  trouble = '';
  asked = 0;

  async since(time: number): Promise<Update> {
    this.asked++;
    return { now: 0, trouble: this.trouble, points: this.points.filter(({ at }) => at > time) };
  }

  async database(): Promise<Listing> {
    if (this.trouble === '') throw new Error('the daemon has gone');
    return { at: 0, keys: [{ key: 'note', type: 'str', value: this.trouble }] };
  }

  engineData(): Promise<never> {
    return Promise.reject(new Error('there is none'));
  }
}

describe('The server of the dashboard', () => {
  let told: Told;
  let server: DashboardServer;

  beforeEach(async () => {
    told = new Told();
    server = await DashboardServer.listen(told, { host: '127.0.0.1', port: 0, patience: 200 });
  });
  afterEach(() => server[Symbol.asyncDispose]());

  async function ask(
    path: string,
    headers: Record<string, string> = {},
    method = 'GET',
  ): Promise<IncomingMessage> {
    const asked = request(new URL(path, server.url), { headers, method, agent: false }).end();
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    return response;
  }

  async function textOf(response: IncomingMessage): Promise<string> {
    return (await response.setEncoding('utf8').toArray()).join('');
  }

  async function update(path: string): Promise<Update> {
    return JSON.parse(await textOf(await ask(path))) as Update;
  }

  it('gives the page with all its files, and lets it load nothing else', async () => {
    const response = await ask('/');
    const page = await textOf(response);
    const policy = `${response.headers['content-security-policy']}`;
    assert.match(policy, /^default-src 'none';/);
    assert.doesNotMatch(policy, /unsafe|http|\*|data:/);
    const files = Array.from(page.matchAll(/(?:src|href)="([^"#]+)"/g), ([, file]) => file!);
    assert.ok(files.length > 3);
    const scripts = ['main.js', ...files];
    for (const file of scripts) {
      const found = await ask(file);
      assert.equal(found.statusCode, 200, file);
      const imported = (await textOf(found)).matchAll(/^import .*'\.\/([^']+)'/gm);
      for (const [, script] of imported) if (!scripts.includes(script!)) scripts.push(script!);
    }
    assert.ok(scripts.includes('uplot.js'));
  });

  it('answers under the addresses of this machine, and not under names that others can give it', async () => {
    for (const host of ['127.0.0.1:8405', 'localhost', 'LOCALHOST:1', '[::1]:8405', '192.0.2.1'])
      assert.equal((await ask('/', { host })).statusCode, 200, host);
    for (const host of ['example.com', 'localhost.example.com:8405', '127.0.0.1.example.com', '1:2:3'])
      assert.equal((await ask('/', { host })).statusCode, 403, host);
  });

  it('refuses whatever might change something, and pages from elsewhere', async () => {
    for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS'])
      assert.equal((await ask('/', {}, method)).statusCode, 405, method);
    for (const path of ['/updates', '/database'])
      assert.equal((await ask(path, { 'sec-fetch-site': 'cross-site' })).statusCode, 403);
    assert.equal((await ask('/../package.json')).statusCode, 404);
    assert.equal(told.asked, 0);
    assert.equal(await textOf(await ask('/updates', {}, 'HEAD')), '');
  });

  it('refuses another Origin, also from browsers that send no Sec-Fetch-Site', async () => {
    const { origin: own } = new URL(server.url);
    for (const path of ['/', '/updates', '/database']) {
      for (const origin of ['http://example.com', 'null', 'http://127.0.0.1:1', `${own}.example.com`])
        assert.equal((await ask(path, { origin })).statusCode, 403, `${path} from ${origin}`);
    }
    assert.equal(told.asked, 0);
    told.trouble = 'none';
    for (const path of ['/', '/database']) assert.equal((await ask(path, { origin: own })).statusCode, 200);
    const proxied = { origin: 'https://proxy.example', 'sec-fetch-site': 'same-origin' };
    assert.equal((await ask('/main.js', proxied)).statusCode, 200);
  });

  it('says why the daemon does not answer', async () => {
    const response = await ask('/database');
    assert.deepEqual([response.statusCode, await textOf(response)], [503, 'the daemon has gone\n']);
  });

  it('tells each browser what is new to it, without control characters', async () => {
    const point = (at: number): Point => ({ at, messages: 0, bytes: 0, resent: 0, queue: 0 });
    told.points = [point(1), point(2)];
    assert.equal((await update('/updates')).points.length, 2);
    told.trouble = '\u001b[2J\u202e<b>';
    assert.deepEqual(await update('/updates?after=1'), {
      now: 0,
      trouble: '\\x1b[2J\\u202e<b>',
      points: [point(2)],
    });
  });

  it('ends the connection of a browser that does not read', async () => {
    told.trouble = MUCH;
    const database = await ask('/database');
    const before = sockets();
    await until(() => sockets() < before, 'the end of the answer');
    database.destroy();
  });

  it('has a limit for how long a request may take', async () => {
    const silent = connect(Number(new URL(server.url).port), '127.0.0.1');
    silent.write('GET / HTTP/1.1\r\n');
    // The server ends it.
    await once(silent.resume(), 'close');
  });

  it('names a port that is taken', async () => {
    const port = Number(new URL(server.url).port);
    await assert.rejects(DashboardServer.listen(told, { host: '127.0.0.1', port }), /EADDRINUSE.*--port/);
  });
});
