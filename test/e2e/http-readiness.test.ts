import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { freeTcpPort, ROOT } from '@coterie/test-support';
import { Deployment, NAME, TOKEN } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
});`;
const KEYS = `
import * as sdk from '@coterie/sdk';
import { defineEngine, table, use } from '@coterie/sdk/define';
export const keys = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  expose: { calls: ['whoami'] },
  commands: { put: ({ rows }, key) => void rows.set(key, true), remove: ({ rows }, key) => rows.delete(key) },
  queries: { find: ({ rows }, key) => (rows.has(key) ? { id: key } : undefined), whoami: ({ auth }) => auth.id },
});
const useFactory = ({ owner }) => {
  const client = use(keys, owner);
  return ({ headers: { key } }) => {
    while (key === 'loop');
    if (key === 'late-loop') return client.find(key).then(() => { for (;;); });
    return key === 'hang' ? new Promise(() => {}) : client.find(key);
  };
};
// The previous release has no such token.
const provides = sdk.Authenticator ? [sdk.provide(sdk.Authenticator, { inject: { owner: sdk.Owner }, useFactory })] : [];
export const plugin = sdk.definePlugin({ engines: [keys.engine], provides });`;
const READY = '200 ready\n';
const NO_HTTP = '503 not ready: the server of the http section is not listening\n';

describe('/readyz of a daemon with an http section', function () {
  this.timeout(300_000);
  const run = Deployment.shared('daemon', SOURCE, { size: 2 });
  const ports = new Map<number, number>();

  async function restart(deployment: Deployment, node: number, checkout = ROOT): Promise<void> {
    if (deployment.running.includes(node)) await deployment.stop(node);
    ports.set(node, await freeTcpPort());
    const sections = `quorum {\nprovider: corosync_votequorum\n}\nmetrics {\nlisten: 127.0.0.1:${ports.get(node)}\n}`;
    deployment.start(node, { sections, checkout });
  }

  const probe = (node: number): Promise<string> =>
    fetch(`http://127.0.0.1:${ports.get(node)}/readyz`).then(
      async (response) => `${response.status} ${await response.text()}`,
      String,
    );

  async function answers(deployment: Deployment, node: number, expected: string): Promise<void> {
    let last = '';
    await deployment.until(
      async () => (last = await probe(node)) === expected,
      () => `${expected} from node ${node}, not ${last}`,
    );
  }

  function reload(deployment: Deployment, node: number, edit: (text: string) => string): void {
    const file = join(deployment.engineFolder(node), '../../corosync.conf');
    writeFileSync(file, edit(readFileSync(file, 'utf8')));
    deployment.process(node).kill('SIGHUP');
  }

  it('responds with 200 only once the node serves, in a rolling upgrade from the previous release', () =>
    run(async (deployment) => {
      const released = await releasedProject();
      for (const node of deployment.nodes) await restart(deployment, node, released);
      for (const node of deployment.nodes) await answers(deployment, node, READY);
      for (const node of deployment.nodes) {
        await restart(deployment, node);
        await answers(deployment, node, READY);
        const headers = { authorization: `Bearer ${TOKEN}` };
        const call = { method: 'POST', body: '["key"]', headers };
        assert.equal((await fetch(`${deployment.url(node)}/${NAME}/put`, call)).ok, true);
      }
    }));

  it('responds with 503 while the port is taken, affects nothing else, and recovers by itself', () =>
    run(async (deployment) => {
      await restart(deployment, 2);
      await deployment.stop(1);
      const squatter = createServer().listen(deployment.httpPorts[0], '127.0.0.1');
      try {
        await once(squatter, 'listening');
        await restart(deployment, 1);
        await deployment.status(1, /cannot serve HTTP: .*EADDRINUSE/);
        await answers(deployment, 1, NO_HTTP);
        await answers(deployment, 2, READY);
        // "coterie cluster" and "coterie force" wait for this key.
        assert.match(await deployment.coterie(1, 'db', 'get', 'runtime.state.ready'), /\b1 ?$/);
        assert.equal(await probe(1), NO_HTTP);
      } finally {
        squatter.close();
      }
      await answers(deployment, 1, READY);
    }));

  it('ignores a missing engine but not a missing file, and needs no server once the section is gone', () =>
    run(async (deployment) => {
      await restart(deployment, 1);
      await answers(deployment, 1, READY);
      reload(deployment, 1, (text) => text.replace(`engines: ${NAME}`, 'engines: next'));
      await deployment.until(() => deployment.log(1).includes('serves no engine'), 'the new server');
      await answers(deployment, 1, READY);

      const tokens = join(deployment.folder, 'tokens');
      renameSync(tokens, `${tokens}.away`);
      try {
        await restart(deployment, 1);
        await deployment.status(1, /cannot serve HTTP: token_file/);
        await answers(deployment, 1, NO_HTTP);
        reload(deployment, 1, (text) => text.replace(/^http \{[^}]*\}/m, ''));
        await answers(deployment, 1, READY);
      } finally {
        renameSync(`${tokens}.away`, tokens);
      }
    }));
});

describe("A plugin's Authenticator in a daemon", function () {
  this.timeout(300_000);

  it('follows a table that the previous release writes, and survives a flood, a hang and a loop', async () => {
    await Deployment.of('daemon', KEYS, { size: 2 }, async (deployment) => {
      await deployment.stop(2);
      deployment.start(2, { checkout: await releasedProject() });
      await deployment.ready(2);
      const operate = async (node: number, method: string): Promise<void> => {
        const call = { method: 'POST', body: '["lamp"]', headers: { authorization: `Bearer ${TOKEN}` } };
        assert.equal((await fetch(`${deployment.url(node)}/${NAME}/${method}`, call)).status, 200);
      };
      const whoami = (node: number, key: string, accept = '*/*'): Promise<Response> =>
        fetch(`${deployment.url(node)}/${NAME}/whoami`, { headers: { key, accept } });
      const statusOf = (node: number, key: string): Promise<number> =>
        whoami(node, key).then(async (response) => (await response.text(), response.status));
      const ring = (): Promise<string> => deployment.coterie(1, 'db', 'get', 'stats.srp.operational_entered');

      await operate(2, 'put');
      const before = await ring();
      assert.match(before, /\d ?$/);
      assert.equal(await (await whoami(1, 'lamp')).json(), 'lamp');
      assert.equal(await statusOf(2, 'lamp'), 401);

      const stream = await whoami(1, 'lamp', 'text/event-stream');
      const hung = statusOf(1, 'hang');
      const flood = await Promise.all(Array.from({ length: 200 }, (_, i) => statusOf(1, `guess-${i}`)));
      assert.deepEqual(new Set(flood), new Set([401]));
      await operate(2, 'remove');
      assert.equal(await statusOf(1, 'lamp'), 401);
      assert.match(await stream.text(), /^data: "lamp"$[^]*^event: error\ndata: .*"status":401/m);
      assert.equal(await hung, 503);

      assert.equal(await statusOf(1, 'loop'), 503);
      await operate(1, 'put');
      assert.equal(await statusOf(1, 'lamp'), 503);
      await deployment.status(1, /its authenticator never returned, and was stopped/);
      assert.equal(await ring(), before);

      // Only a restart of the node ends a loop in asynchronous code.
      await deployment.stop(1);
      deployment.start(1);
      await deployment.ready(1);
      assert.equal(await statusOf(1, 'lamp'), 200);
      assert.equal(await statusOf(1, 'late-loop').catch(() => 503), 503);
      await deployment.ready(1);
      assert.equal(await statusOf(1, 'lamp'), 503);
    });
  });
});
