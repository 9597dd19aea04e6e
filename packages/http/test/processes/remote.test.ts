import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { remote, type RemoteOptions } from '@coterie/http/client';
import { until } from '@coterie/test-support';
import { FULL, OPTIONS, READ, Site, counter } from './site.js';

describe('the remote client', function () {
  this.timeout(90_000);
  let site: Site;
  let urls: string[];
  const clients: { close(): Promise<void> }[] = [];
  /** Takes the place of the handler for the next requests, one each, on whichever node. */
  const faults: ((serve: () => void, ...exchange: Parameters<RequestListener>) => void)[] = [];
  /** The node of each request. */
  const asked: number[] = [];
  let gone: number;

  function connect(options: Partial<RemoteOptions> = {}) {
    const client = remote<typeof counter>({ engine: 'counter', urls, token: FULL, ...options });
    clients.push(client);
    return client;
  }

  before(async () => {
    site = await Site.start(3);
    urls = await Promise.all(
      site.members.map((member, node) => {
        const handler = member.http(OPTIONS);
        return site.serve((request, response) => {
          asked.push(node);
          (faults.shift() ?? ((serve) => serve()))(() => handler(request, response), request, response);
        });
      }),
    );
  });
  afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));
  after(() => site.close());

  it('has the types, values and errors of the local one', async () => {
    const client = connect();
    const value = { $: 1n, at: new Date(1), tags: new Set([undefined]), bytes: Buffer.of(1) };
    const sum: number = await client.add('a', 1);
    assert.deepEqual([sum, await client.echo(value), await client.sum('a')], [1, value, 1]);
    // @ts-expect-error the amount is a number
    await assert.rejects(client.add('a', '1'), { code: 'COTERIE_E_CALL_INVALID' });
    const error = {
      code: 'COTERIE_E_CALL_FAILED',
      message: 'refused',
      statusCode: 503,
      left: 2n,
      mayHaveTakenEffect: false,
    };
    await assert.rejects(client.refuse({ statusCode: 503, left: 2n }), error);
    await assert.rejects(connect({ token: READ }).add('a', 1), {
      code: 'COTERIE_E_HTTP_REFUSED',
      statusCode: 403,
    });
    await assert.rejects(connect({ token: 'wrong' }).sum.watch('a').next(), { statusCode: 401 });
  });

  it('takes effect once when answers are lost, a proxy fails, and a request arrives late', async () => {
    const client = connect();
    let late!: () => void;
    const copies: Promise<Response>[] = [];
    faults.push(
      (serve, { socket }, response) => ((response.end = () => (socket.destroy(), response)), serve()),
      (_serve, _, response) => response.writeHead(502).end('bad gateway'),
      (_serve, { headers }) =>
        (late = () => {
          const { host: _, connection: __, ...kept } = headers as Record<string, string>;
          copies.push(fetch(`${urls[0]}/counter/add`, { method: 'POST', headers: kept, body: '["once",1]' }));
        }),
    );
    assert.equal(await client.add('once', 1), 1);
    late();
    assert.deepEqual([await (await copies[0]!).json(), await client.sum('once'), faults], [1, 1, []]);
  });

  it('works on a machine whose clock is an hour behind', async () => {
    const hourAgo: typeof fetch = (url, init) => {
      const headers = init!.headers as Record<string, string>;
      const expires = `${Number(headers['idempotency-expires']) - (asked.length === before ? 3_600_000 : 0)}`;
      return fetch(url, { ...init, headers: { ...headers, 'idempotency-expires': expires } });
    };
    const before = asked.length;
    assert.deepEqual([await connect({ fetch: hourAgo }).add('clock', 1), asked.length - before], [1, 2]);
  });

  it('ends by its timeout or its signal, and says whether the command may have run', async () => {
    faults.push(
      () => undefined,
      () => undefined,
    );
    await assert.rejects(connect({ timeout: 500 }).add('a', 1), {
      code: 'COTERIE_E_CALL_TIMEOUT',
      mayHaveTakenEffect: true,
    });
    await assert.rejects(
      connect()
        .withOptions({ signal: AbortSignal.timeout(500) })
        .add('a', 1),
      { code: 'COTERIE_E_CALL_ABORTED' },
    );
    faults.length = 0;
  });

  it('leaves a stream that has gone silent', async () => {
    faults.push((_serve, _, response) => response.write(': heartbeat 10\n\n'));
    const results = connect().sum.watch('none');
    assert.deepEqual([(await results.next()).value, faults], [0, []]);
  });

  it('follows a live query and events when its node leaves, and never goes back', async () => {
    const client = connect();
    const [seen, heard]: [number[], string[]] = [[], []];
    let resyncs = 0;
    client.onResync(() => resyncs++);
    client.on('added', (key) => heard.push(key));
    void (async () => {
      for await (const sum of client.sum.watch('live')) seen.push(sum);
    })();
    await until(async () => (await client.add('live', 1), heard.length > 0 && seen.length > 0));
    gone = asked.at(-1)!;
    const left = site.members[gone]!.close();
    let last = 0;
    for (let n = 0; n < 20; n++) last = await client.add('live', 1);
    await left;
    await until(() => seen.at(-1) === last && resyncs > 0);
    assert.ok(
      seen.every((sum, at) => at === 0 || sum > seen[at - 1]!),
      seen.join(),
    );
    await client.add('later', 1);
    await until(() => heard.at(-1) === 'later');
  });

  it('is sent away by a node that has lost quorum', async () => {
    const [last, other] = [0, 1, 2].filter((node) => node !== gone) as [number, number];
    const headers = { authorization: `Bearer ${READ}`, accept: 'text/event-stream' };
    const stream = await fetch(`${urls[last]}/counter/sum?args=["none"]`, { headers });
    await site.members[other]!.close();
    const command = fetch(`${urls[last]}/counter/add`, {
      method: 'POST',
      body: '["a", 1]',
      headers: { authorization: `Bearer ${FULL}` },
    });
    assert.match(await stream.text(), /^data: 0\n[^]*^event: error\ndata: .*"status":503.*no quorum/m);
    assert.ok([503, 504].includes((await command).status));
  });
});
