import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeWith, until } from '@coterie/test-support';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { PATIENCE } from '@coterie/test-support/members/member-program';
import { HOSTS, ShopDeployment, type Pod } from './shop-deployment.js';

describeWith(CONTAINER_NEEDS, 'a shop on checkpoint tables, deployed and under load', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: Containers;
  let shop: ShopDeployment;
  const pod = (ordinal: number) => shop.pods.get(ordinal)!;

  before(async () => {
    site = await Containers.create(HOSTS);
    shop = new ShopDeployment(site);
    for (const ordinal of [0, 1, 2]) await shop.start(ordinal, 3);
    await shop.ready();
    shop.startLoad();
  });

  after(async () => {
    const stopping = shop.stopLoad();
    await site.remove();
    await stopping;
  });

  async function ordersAt(replica: Pod): Promise<{ number: string; billedBy?: number }[]> {
    const { status, body } = await replica.ask('GET', '/');
    assert.equal(status, 200, body);
    return JSON.parse(body) as { number: string }[];
  }

  /** Each replica takes an order, and then has all that were confirmed before. */
  async function intact(): Promise<void> {
    await shop.ready();
    await shop.sells();
    for (const [ordinal, replica] of shop.pods) {
      const confirmed = [...shop.confirmed];
      await until(
        async () => (await replica.ask('POST', '/?item=milk')).status === 201,
        () => replica.program.said,
        PATIENCE,
      );
      const found = new Set((await ordersAt(replica)).map(({ number }) => number));
      assert.deepEqual(
        confirmed.filter((number) => !found.has(number)),
        [],
        `lost at shop-${ordinal}`,
      );
    }
  }

  it('bills at another replica when the one that billed is killed, and keeps the earlier bills', async () => {
    const billers = () => [0, 1, 2].filter((ordinal) => / bills$/m.test(pod(ordinal).program.said));
    await site.app.until(() => billers().length > 0, 'a replica that bills');
    const first = billers()[0]!;
    const bills = async () =>
      (await ordersAt(pod((first + 1) % 3))).flatMap(({ billedBy }) => billedBy ?? []);
    const billedBy = (count: number) =>
      until(
        async () => new Set(await sleep(200).then(bills)).size >= count,
        `bills of ${count} replicas`,
        PATIENCE,
      );
    await billedBy(1);
    pod(first).signal('SIGKILL');
    await site.app.until(() => billers().length > 1, 'the next replica that bills');
    await billedBy(2);
    await shop.start(first, 3);
    await intact();
  });

  it('survives a surge, in which a second pod with an empty volume starts before the first one stops', async () => {
    const old = pod(1);
    const fresh = await shop.start(1, 3, true);
    await site.app.until(() => fresh.ready || fresh.program.said !== '', 'a word of the second pod');
    await shop.sells();
    if (old.program.end === undefined) await old.terminate();
    await intact();
  });

  it('survives a pause', async () => {
    pod(0).signal('SIGSTOP');
    await sleep(2000);
    pod(0).signal('SIGCONT');
    await intact();
  });

  it('takes a replica that is cut off out of service, and back', async () => {
    await site.hosts.partition([pod(0).host], [pod(1).host, pod(2).host]);
    await site.app.until(() => !pod(0).ready, 'it is not ready');
    await shop.sells();
    await site.hosts.heal();
    await intact();
  });

  it('refuses bad requests', async () => {
    for (const path of [`/?item=${'x'.repeat(101)}`, '/', '//', 'http://['])
      assert.equal((await pod(1).ask('POST', path)).status, 400, path);
    assert.equal((await pod(1).ask('POST', '/other?item=tea')).status, 404);
    await intact();
  });

  it('has all orders after all replicas were killed, and bills them', async () => {
    for (const replica of shop.pods.values()) replica.signal('SIGKILL');
    for (const replica of shop.pods.values()) await replica.program.ended();
    for (const ordinal of [2, 0, 1]) await shop.start(ordinal, 3);
    await intact();
    await shop.stopLoad();
    const unbilled = async () => (await ordersAt(pod(0))).filter(({ billedBy }) => billedBy === undefined);
    await until(async () => (await sleep(500).then(unbilled)).length === 0, 'all bills', 4 * PATIENCE);
    console.log(
      `      ${shop.confirmed.length} orders were confirmed, and ${shop.failed.length} requests failed`,
    );
  });
});
