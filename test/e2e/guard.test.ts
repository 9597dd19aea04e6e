/* The paths of an end user's call that only a real member has: threads, shared memory, and clients of another release. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Http from '@coterie/http';
import type { Watchable } from '@coterie/sdk/define';
import { Deployment, NAME, TOKEN } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const FORBIDDEN = 'COTERIE_E_CALL_FORBIDDEN';
const SOURCE = `
import { threadId } from 'node:worker_threads';
import { defineEngine, event, table } from '@coterie/sdk/define';
const spec = {
  name: 'app',
  tables: { banned: table() },
  events: { said: event() },
  queryTimeout: { slow: 5000 },
  commands: {
    ban: ({ banned, emit }, user) => (banned.set(user, true), emit('said', user)),
    operator: ({ operator }) => operator,
  },
  queries: { thread: () => threadId, slow: () => threadId },
};
const expose = { calls: ['thread', 'slow', 'operator'], events: { said: true } };
function guard({ banned, auth }) {
  if (banned.has(auth.id)) throw new Error('banned');
}
export const plugin = defineEngine({ ...spec, expose: { ...expose, guard } });
plugin.withoutGuard = () => defineEngine({ ...spec, expose });`;

/** Notes for each way to read whether a user's query has run in the program's thread, or its error. */
const PROGRAM = `
import * as files from 'node:fs';
await member.use(plugin).ban('eve');
const outcomes = {};
for (const [way, engine, inline, query] of [
  ['inline', plugin, true, 'thread'],
  ['thread', plugin, false, 'thread'],
  ['slow', plugin, false, 'slow'],
  ['inlineWithoutGuard', plugin.withoutGuard(), true, 'thread'],
]) {
  const client = member.use(engine);
  const read = (id) => client.withOptions({ inline, auth: { id } })[query]().then((id) => id === 0, ({ code }) => code);
  for (let count = 0; count < 3; count++) outcomes[way] = [await read('ann'), await read('eve')];
}
files.writeFileSync(options.runDir + '/outcomes', JSON.stringify(outcomes));`;

describe('The guard of an engine on a member', function () {
  this.timeout(300_000);
  const deployed = Deployment.shared('member', SOURCE, { size: 1, program: PROGRAM });

  it('runs in each thread that reads shared memory', () =>
    deployed(async (deployment) => {
      const file = join(deployment.runDir(1), 'outcomes');
      await deployment.until(() => existsSync(file) && readFileSync(file, 'utf8') !== '', 'the outcomes');
      assert.deepEqual(JSON.parse(readFileSync(file, 'utf8')), {
        inline: [true, FORBIDDEN],
        thread: [false, FORBIDDEN],
        slow: [false, FORBIDDEN],
        inlineWithoutGuard: [false, FORBIDDEN],
      });
    }));

  it('ends the live queries and listeners of a banned user, and no others', () =>
    deployed(async (deployment) => {
      const client = deployment.client(1);
      const [bob, cat] = ['bob', 'cat'].map((id) => {
        const user = client.withOptions({ auth: { id } });
        return { events: user.events('said'), results: (Reflect.get(user, 'thread') as Watchable).watch() };
      });
      await Promise.all([bob!.results.next(), cat!.results.next()]);
      await client.call('ban', 'bob');
      await assert.rejects(bob!.events.next(), { code: FORBIDDEN });
      await assert.rejects(bob!.results.next(), { code: FORBIDDEN });
      assert.equal((await cat!.events.next()).value, 'bob');
    }));

  it('holds behind a gateway of the previous release, which names its operators and passes no events to users', () =>
    deployed(async (deployment) => {
      const path = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/http');
      const { httpHandler } = (await import(pathToFileURL(path).href)) as typeof Http;
      const handler = httpHandler(
        {
          engines: [{ name: NAME }],
          tokens: { full: [{ token: TOKEN, operator: 'ada' }] },
          authenticate: ({ headers }) => ({ id: headers.authorization!.slice(7) }),
        },
        { runDir: deployment.runDir(1) },
      );
      const server = createServer(handler).listen(0, '127.0.0.1');
      try {
        await once(server, 'listening');
        const request = (token: string, path: string, method = 'POST'): Promise<Response> =>
          fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${NAME}/${path}`, {
            method,
            headers: { authorization: `Bearer ${token}` },
          });
        await deployment.client(1).call('ban', 'dan');
        assert.equal(await (await request(TOKEN, 'operator')).json(), 'ada');
        for (const [user, path, method, status] of [
          ['ann', 'thread', 'GET', 200],
          ['dan', 'thread', 'GET', 403],
          ['dan', 'operator', 'POST', 403],
          ['dan', 'events/said', 'GET', 403],
        ] as const)
          assert.equal((await request(user, path, method)).status, status, `${user} ${path}`);
      } finally {
        await handler.close();
        server.close().closeAllConnections();
      }
    }));
});
