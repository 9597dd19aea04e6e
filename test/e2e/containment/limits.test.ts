import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { remote } from '@coterie/http/client';
import type { EngineClient } from '@coterie/sdk/define';
import { describeWith, program, rotate } from '@coterie/test-support';
import {
  Deployment,
  HOSTS,
  NAME,
  NODES,
  PATIENCE_MS,
  TOKEN,
  type Host,
} from '@coterie/test-support/members/deployment';

const sourceOf = (options = ''): string => `
import { defineEngine, event, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  ${options}
  tables: { rows: table() },
  events: { said: event() },
  commands: {
    add({ rows }, count, size, sign) {
      for (let key = rows.size; count-- > 0; key++) rows.set(key, sign.padEnd(size, '.'));
    },
    remove: ({ rows }, ...keys) => keys.every((key) => rows.delete(key)),
    say: ({ emit }, size) => emit('said', '€'.padEnd(size, '.')),
  },
  queries: { size: ({ rows }) => rows.size },
});`;

/** Makes each row four times as large, and indexes it. */
const GROWN = sourceOf()
  .replace(
    'rows: table()',
    `rows: table({ indexes: ['tag'], migrations: [{ up: (text) => ({ text, copy: text.repeat(3), tag: text.slice(0, 200) }), down: ({ text }) => text }] })`,
  )
  .replace(
    'commands: {',
    "commands: { tagged: ({ rows }) => [...rows.by('tag').range({ limit: 1 })].length,",
  );

const BATCH = 100;

const heapOf = (megabytes: number) => ({ flags: [`--max-old-space-size=${megabytes}`] });

function post(deployment: Deployment, name: string, args: unknown[], key: string): Promise<Response> {
  const headers = { authorization: `Bearer ${TOKEN}`, 'idempotency-key': key };
  return fetch(`${deployment.url(1)}/${NAME}/${name}`, {
    method: 'POST',
    body: JSON.stringify(args),
    headers,
  });
}

/** Returns the code of the first call that fails. */
async function fill(client: EngineClient, ...args: unknown[]): Promise<unknown> {
  try {
    for (;;) await client.call('add', ...args);
  } catch (error) {
    return (error as { code?: unknown }).code;
  }
}

describeWith([program('setpriv')], 'the limits of a node', function () {
  this.timeout(5 * PATIENCE_MS);
  const onHost = (title: string, test: (host: Host) => Promise<void>): void => {
    for (const host of rotate(title, HOSTS)) it(`${title}: ${host}s`, () => test(host));
  };

  onHost('say that an engine is full, and let every client empty it', (host) =>
    Deployment.of(host, sourceOf('maxBytes: 2000,'), { size: 1 }, async (deployment) => {
      const code = await fill(deployment.client(1), 1, 10, '');
      await using client = remote({
        engine: NAME,
        urls: [deployment.url(1)],
        token: TOKEN,
      });
      assert.equal(await client.call('remove', 0), true);
      assert.equal((await post(deployment, 'remove', [1], 'first')).status, 200);
      assert.equal(code, 'COTERIE_E_CALL_FULL');
      await assert.rejects(client.call('add', 1, 500, ''), { code, mayHaveTakenEffect: false });
      assert.equal((await post(deployment, 'add', [1, 500, ''], 'second')).status, 507);
      await deployment.status(1, /The engine app is full\. The limit is its maxBytes/);
      assert.match(
        await deployment.coterie(1, 'inspect', NAME),
        /of at most 2000\. .* idempotency keys [1-9]/,
      );
    }),
  );

  onHost(
    'refuse rows and a migration that would outgrow a heap of 128 MB, and back up and open the rows',
    (host) =>
      Deployment.of(host, sourceOf(), heapOf(128), async (deployment) => {
        const client = deployment.client(1);
        assert.equal(await fill(client, BATCH, 4000, '€'), 'COTERIE_E_CALL_MEMORY');
        const size = Number(await client.call('size'));
        await deployment.status(3, /The engine app is full\. The limit is the memory of node 1/);
        const backup = join(deployment.folder, 'full.backup');
        assert.match(await deployment.coterie(1, 'backup', backup), /^Wrote a backup/);

        await deployment.kill(...NODES);
        for (const node of [1, 2]) deployment.start(node, heapOf(128));
        deployment.start(3, heapOf(64));
        await deployment.status(3, /app is suspended: the data of app does not fit into this node/);
        assert.equal(await deployment.client(2).call('remove', size - 1), true);
        assert.deepEqual(deployment.running, NODES);

        for (const node of NODES.toReversed()) {
          await deployment.stop(node);
          deployment.start(node, { ...heapOf(128), source: GROWN });
        }
        const upgraded = deployment.client(3);
        let last = '';
        const migrates = (pattern: RegExp) => async () =>
          pattern.test((last = await upgraded.call('migrate').then(String, String)));
        await deployment.until(migrates(/has not begun: .*for which node \d has memory/), () => last);
        assert.equal(await upgraded.call('size'), size - 1);
        assert.doesNotMatch(deployment.log(3), /damaged/);
        for (let first = 0; first < 0.9 * size; first += BATCH)
          assert.ok(await upgraded.call('remove', ...Array.from({ length: BATCH }, (_, i) => first + i)));
        await deployment.until(migrates(/^done$/), () => last);
        assert.equal(await upgraded.call('tagged'), 1);
        assert.deepEqual(deployment.running, NODES);
      }),
  );

  onHost('disconnect 300 listeners that do not read, within a heap of 512 MB', (host) =>
    Deployment.of(host, sourceOf(), { ...heapOf(512), size: 1 }, async (deployment) => {
      const request = `GET /${NAME}/events/said HTTP/1.1\r\nhost: test\r\nauthorization: Bearer ${TOKEN}\r\n\r\n`;
      const sockets = Array.from({ length: 300 }, () =>
        connect(deployment.httpPorts[0]!, '127.0.0.1').on('error', () => undefined),
      );
      try {
        for (const socket of sockets) socket.write(request);
        await Promise.all(sockets.map((socket) => once(socket, 'readable')));
        // More than the kernel's buffers and the backlog of one stream take.
        for (let count = 0; count < 100; count++)
          assert.equal((await post(deployment, 'say', [100_000], `${count}`)).status, 200);
        for (const socket of sockets) socket.resume();
        await deployment.until(() => sockets.every(({ destroyed }) => destroyed), 'the end of all streams');
        assert.deepEqual(deployment.running, [1]);
        const refusals = /^.*client was disconnected.*COTERIE_W_LIMIT.*$/gm;
        assert.match(deployment.log(1), refusals);
        assert.doesNotMatch(deployment.log(1).replaceAll(refusals, ''), /memory/);
      } finally {
        for (const socket of sockets) socket.destroy();
      }
    }),
  );
});
