import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { shop } from '@acme/shop';
import { remote } from '@coterie/http/client';
import type { EngineClient } from '@coterie/sdk/define';
import {
  describeWith,
  freeTcpPort,
  freeUdpPorts,
  program,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import type { Browser, Page } from 'playwright-core';
import { browser, openBrowser } from '@coterie/test-support/browser';

const TOKEN = 'token-of-the-test-shop';
const PATIENCE_MS = 60_000;

/** Gives a page's scripts the client `shop`, and in `heard` the items of its events. */
const CONNECT = `import('./client/index.js').then(({ remote }) => {
  window.shop = remote({ engine: 'shop', urls: ['api'], credentials: 'same-origin' });
  window.heard = [];
  shop.on('settled', ({ item }) => heard.push(item));
})`;

describeWith([browser, program('nginx')], 'the page of the example shop, behind nginx', function () {
  this.timeout(4 * PATIENCE_MS);
  this.bail(true);
  /** It takes the payments, and is another site too. */
  const other = createServer((_, response) => response.setHeader('content-type', 'text/html').end());
  let folder: string;
  let url: string;
  let otherUrl: string;
  let ports: number[];
  let replicas: RunningProgram[] = [];
  let start: (at: number) => RunningProgram;
  let nginx: ChildProcess | undefined;
  let chromium: Browser;
  let operator: EngineClient<typeof shop>;
  let ada: Page;
  let bob: Page;

  const ready = (at: number): Promise<void> =>
    until(
      () =>
        fetch(`http://127.0.0.1:${ports[at]}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      () => replicas[at]!.lines(/./).join('\n'),
      PATIENCE_MS,
    );
  async function visit(page: Page): Promise<Page> {
    page.setDefaultTimeout(PATIENCE_MS);
    await page.goto(url);
    await page.locator('#stock').getByText('tea').waitFor();
    return page;
  }
  async function order(page: Page, item: string, times = 1): Promise<void> {
    await page.getByLabel('Item').fill(item);
    await page.getByRole('button', { name: 'Order' }).click();
    await page
      .getByRole('row', { name: `${item} 1 paid` })
      .nth(times - 1)
      .waitFor();
  }
  const items = (page: Page): Promise<string[]> => page.locator('#orders td:nth-child(2)').allTextContents();
  const keyed = (page: Page, item: string): Promise<string> =>
    page.evaluate(`shop.withOptions({ idempotencyKey: 'basket' }).order('${item}', 1)`);

  before(async () => {
    folder = temporaryFolder('coterie-pages-');
    ports = [await freeTcpPort(), await freeTcpPort(), await freeTcpPort()];
    const [front, otherPort] = [await freeTcpPort(), await freeTcpPort()];
    [url, otherUrl] = [`http://127.0.0.1:${front}/`, `http://127.0.0.1:${otherPort}/`];
    other.listen(otherPort, '127.0.0.1');
    const members = (await freeUdpPorts(3)).map((port) => `127.0.0.1:${port}`).join(' ');
    start = (at) =>
      new RunningProgram(join(ROOT, 'examples/shop/dist/shop.js'), [], {
        SHOP_MEMBERS: members,
        SHOP_KEY: 'the key of the shop in the test of its page',
        SHOP_TOKEN: TOKEN,
        SHOP_DATA: join(folder, 'data'),
        SHOP_PAYMENT_URL: otherUrl,
        COTERIE_RUN_DIR: join(folder, 'run'),
        PORT: `${ports[at]}`,
      });
    replicas = [0, 1, 2].map(start);
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${kind};`,
    );
    // Round robin, HTTP/1.1 and buffering: the defaults.
    writeFileSync(
      join(folder, 'nginx.conf'),
      `daemon off; master_process off; pid nginx.pid; events {}
      http { access_log off; ${temporary.join(' ')}
        upstream shop { ${ports.map((port) => `server 127.0.0.1:${port};`).join(' ')} }
        server { listen 127.0.0.1:${front}; location / { proxy_pass http://shop; } } }`,
    );
    nginx = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log'], { stdio: 'ignore' });
    chromium = await openBrowser();
    for (const at of [0, 1, 2]) await ready(at);
    operator = remote<typeof shop>({ engine: 'shop', urls: [`${url}api`], token: TOKEN });
    for (const item of ['tea', 'coffee']) await operator.restock(item, 100);
    const customer = async (): Promise<Page> => visit(await (await chromium.newContext()).newPage());
    [ada, bob] = [await customer(), await customer()];
    for (const page of [ada, bob]) await page.evaluate(CONNECT);
  });

  after(async () => {
    await Promise.all([operator?.close(), chromium?.close()]);
    for (const replica of replicas) replica.kill();
    await Promise.all(replicas.map((replica) => replica.ended()));
    if (nginx?.kill() === true) await once(nginx, 'close');
    other.close().closeAllConnections();
    rmSync(folder, { recursive: true, force: true });
  });

  it('shows each customer only their own orders, events and keys, also after each replica was killed', async () => {
    const numbers = [await keyed(ada, 'tea'), await keyed(bob, 'coffee')];
    for (const page of [ada, bob]) await page.waitForFunction('heard.length > 0');
    for (const at of [0, 1, 2]) {
      replicas[at]!.kill();
      await replicas[at]!.ended();
      await Promise.all([order(ada, 'tea', at + 2), order(bob, 'coffee', at + 2)]);
      assert.deepEqual([await keyed(ada, 'tea'), await keyed(bob, 'coffee')], numbers);
      if (at === 2) break;
      replicas[at] = start(at);
      await ready(at);
    }
    for (const [page, item, own] of [
      [ada, 'tea', 0],
      [bob, 'coffee', 1],
    ] as const) {
      // Events are lost while a listener reconnects. A later subscription of its client is answered only after it.
      await page.evaluate('(async () => { for await (const _ of shop.stock.watch()) break; })()');
      const earlier = await page.evaluate<number>('heard.length');
      await order(page, item, 5);
      await page.waitForFunction(`heard.length > ${earlier}`);
      const statuses = await page.evaluate(
        `Promise.all(${JSON.stringify(numbers)}.map((number) => shop.status(number)))`,
      );
      assert.deepEqual(statuses, own === 0 ? ['paid', undefined] : [undefined, 'paid']);
    }
    assert.deepEqual([await items(ada), await items(bob)], [Array(5).fill('tea'), Array(5).fill('coffee')]);
    assert.deepEqual(
      [await ada.evaluate('[...new Set(heard)]'), await bob.evaluate('[...new Set(heard)]')],
      [['tea'], ['coffee']],
    );
    assert.equal((await operator.latest()).length, 10);
  });

  it("has no operator's rights in the page, and none on another site", async () => {
    for (const name of ['latest', 'restock', 'migrate'])
      assert.equal(
        await ada.evaluate(`shop.call('${name}').catch(({ code }) => code)`),
        'COTERIE_E_CALL_FORBIDDEN',
      );
    // Another port of the host gets the cookie in spite of SameSite.
    const page = await ada.context().newPage();
    await page.goto(otherUrl);
    await page.setContent(
      `<form method="post" enctype="text/plain" action="${url}api/shop/order"><input name='["tea' value='",1]'><button></form>`,
    );
    const [response] = await Promise.all([page.waitForResponse(/order/), page.getByRole('button').click()]);
    assert.deepEqual([response.status(), 'cookie' in (await response.request().allHeaders())], [403, true]);
    // Chromium ignores a close while it commits a navigation.
    await page.waitForURL(/order$/);
    await page.close();
  });

  it('works with a hundred watches and ten tabs, also when the tab with the stream closes', async () => {
    const tabs = [ada];
    while (tabs.length < 10) tabs.push(await visit(await ada.context().newPage()));
    const last = tabs.at(-1)!;
    await last.evaluate(CONNECT);
    await last.evaluate(`window.left = []; for (let n = 0; n < 100; n++) (async () => {
      for await (const stock of shop.stock.watch()) left[n] = new Map(stock).get('tea');
    })(); undefined`);
    for (const count of [6, 7]) {
      await order(last, 'tea', count);
      await last.waitForFunction(`left.filter((each) => each === ${100 - count}).length === 100`);
      for (const tab of tabs)
        await tab.getByRole('row', { name: `tea ${100 - count}`, exact: true }).waitFor();
      for (const tab of tabs.splice(0, 2)) await tab.close();
    }
  });

  it('shows a refusal, and new stock live and as text', async () => {
    const item = '<b>rice</b>';
    await bob.getByLabel('Item').fill(item);
    await bob.getByRole('button', { name: 'Order' }).click();
    await bob.getByText('only 0 left').waitFor();
    await operator.restock(item, 1);
    await bob.getByRole('row', { name: `${item} 1`, exact: true }).waitFor();
    await order(bob, item);
  });
});
