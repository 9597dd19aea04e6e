import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { shop as definition } from '@acme/shop';
import { remote } from '@coterie/http/client';
import type { EngineClient } from '@coterie/sdk/define';
import { describeWith, ROOT, until } from '@coterie/test-support';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { type MemberProgram, PATIENCE } from '@coterie/test-support/members/member-program';
import { parseAllDocuments } from 'yaml';
import { HOSTS, ShopDeployment } from './shop-deployment.js';

const EXAMPLE = join(ROOT, 'examples/shop');
const TOKEN = 'token-of-the-test-shop';
const ORDINALS = [0, 1, 2];
const PAYMENTS_HOST = HOSTS + 1;

/** It fails the first attempt of some orders, declines others, and is slow enough for a fault to hit a charge. */
const PAYMENTS = `import { createServer } from 'node:http';
const seen = new Set();
createServer(async (request, response) => {
  const { order } = JSON.parse(Buffer.concat(await request.toArray()));
  console.log('charge', order, request.headers['idempotency-key']);
  const status = order[0] === '0' ? 402 : order[0] < '4' && !seen.has(order) ? 500 : 200;
  seen.add(order);
  setTimeout(() => response.writeHead(status).end(), 300);
}).listen(80, () => console.log('listens'));`;

describeWith(CONTAINER_NEEDS, 'examples/shop, deployed', function () {
  this.timeout(400_000);
  let site: Containers;
  let pods: ShopDeployment;
  let payments: MemberProgram;
  let proxies: Server[] = [];
  let client: EngineClient<typeof definition>;

  before(async () => {
    site = await Containers.create(PAYMENTS_HOST);
    payments = await site.start(PAYMENTS_HOST, 'payments', PAYMENTS);
    await payments.says(/listens/);
    const url = `http://${site.hosts.address(PAYMENTS_HOST)}/`;
    pods = new ShopDeployment(site, join(EXAMPLE, 'dist/shop.js'), {
      SHOP_TOKEN: TOKEN,
      SHOP_PAYMENT_URL: url,
      SHOP_RESERVATION_MS: '8000',
    });
    for (const ordinal of ORDINALS) await pods.start(ordinal, 3);
    // The pods are in other network namespaces.
    proxies = ORDINALS.map((ordinal) =>
      createServer((near) => {
        const far = connect(pods.pods.get(ordinal)?.socketPath ?? join(site.app.folder, 'none'));
        near.pipe(far).pipe(near);
        for (const socket of [near, far])
          socket.on('error', () => undefined).on('close', () => (near.destroySoon(), far.destroySoon()));
      }).listen(0, '127.0.0.1'),
    );
    await Promise.all(proxies.map((proxy) => once(proxy, 'listening')));
    client = remote<typeof definition>({
      engine: 'shop',
      urls: proxies.map((proxy) => `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/api`),
      token: TOKEN,
      timeout: 2 * PATIENCE,
    });
    await pods.ready();
  });

  after(async () => {
    await client?.close();
    for (const proxy of proxies) proxy.close();
    await site.remove();
  });

  it('oversells nothing, and charges exactly its orders, under kills, a cut, a rollout and a rollback', async () => {
    const orders: string[] = [];
    const levels: number[] = [];
    const tally = { stocked: 0, refused: 0, open: true };
    void (async () => {
      for await (const stock of client.stock.watch()) levels.push(new Map(stock).get('tea') ?? 0);
    })();
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (tally.open) await Promise.all([step(), sleep(600)]);
    };
    const order = (): Promise<unknown> =>
      client.order('tea', 1).then(
        (number) => orders.push(number),
        (error: { statusCode?: number }) =>
          error.statusCode === 409 ? tally.refused++ : Promise.reject(error),
      );
    const load = Promise.all([
      repeat(() => client.restock('tea', 2).then(() => (tally.stocked += 2))),
      ...[1, 2, 3].map(() => repeat(order)),
    ]);
    const sells = (enough = orders.length + 5): Promise<unknown> =>
      Promise.race([load, site.app.until(() => orders.length >= enough, 'further orders')]);
    const restart = async (ordinals: readonly number[]): Promise<void> => {
      for (const ordinal of ordinals) pods.pods.get(ordinal)!.signal('SIGKILL');
      for (const ordinal of ordinals) await pods.pods.get(ordinal)!.program.ended();
      for (const ordinal of ordinals) await pods.start(ordinal, 3);
      await pods.ready();
    };

    try {
      for (const killed of [[0], ORDINALS]) await sells().then(() => restart(killed));
      await sells();
      const [cut, ...others] = ORDINALS.map((ordinal) => pods.pods.get(ordinal)!);
      await site.hosts.partition(
        [cut!.host],
        others.map(({ host }) => host),
      );
      await site.app.until(() => !cut!.ready, 'it is not ready');
      await sells();
      await site.hosts.heal();
      await pods.ready();
      for (const program of [nextRelease(site.app.folder), pods.program]) {
        pods.program = program;
        await pods.roll([2, 1, 0], 3);
        await sells();
        const newest = (await client.latest())[0]![1];
        assert.equal('channel' in newest, program.startsWith(site.app.folder));
      }
    } finally {
      tally.open = false;
    }
    await load;

    const charges = (): string[][] => payments.all(/^charge (.*)$/gm).map((line) => line.split(' '));
    const states: unknown[] = [];
    for (const [at, number] of orders.entries()) {
      const isSettled = async (): Promise<boolean> =>
        (states[at] = await client.status(number)) !== 'reserved' && payments.said.includes(number);
      await until(isSettled, `the order ${number} is settled`, 2 * PATIENCE, 500);
    }
    assert.deepEqual(new Set(charges().map(([number]) => number)), new Set(orders));
    assert.equal(new Set(charges().map(String)).size, orders.length, 'each order has one idempotency key');
    const left = tally.stocked - states.filter((state) => state === 'paid').length;
    await until(
      () => levels.at(-1) === left,
      () => `a stock of ${left}, not ${levels.at(-1)}`,
    );
    assert.ok(
      Math.min(...levels) === 0 &&
        tally.refused > 0 &&
        charges().length > orders.length &&
        !states.includes(undefined),
    );
  });
});

describe('examples/shop', () => {
  it('has a manifest that spreads the replicas, which a Kubernetes of one node cannot show', () => {
    const documents = parseAllDocuments(readFileSync(join(EXAMPLE, 'kubernetes.yaml'), 'utf8'));
    const set = documents.find((each) => each.get('kind') === 'StatefulSet')!;
    const keyOf = (at: number): unknown =>
      set.getIn(['spec', 'template', 'spec', 'topologySpreadConstraints', at, 'topologyKey']);
    assert.deepEqual([0, 1].map(keyOf), ['kubernetes.io/hostname', 'topology.kubernetes.io/zone']);
  });
});

/** The example with a new field in its orders. Returns its program. */
function nextRelease(parent: string): string {
  const folder = join(parent, 'next');
  for (const part of ['dist', 'index.html', 'package.json'])
    cpSync(join(EXAMPLE, part), join(folder, part), { recursive: true });
  const engine = join(folder, 'dist/engine.js');
  writeFileSync(engine, readFileSync(engine, 'utf8').replace('placed: now,', "placed: now, channel: 'web',"));
  return join(folder, 'dist/shop.js');
}
