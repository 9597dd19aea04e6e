import assert from 'node:assert/strict';
import { spawnSync, type ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  describeWith,
  freeTcpPort,
  killAll,
  launch,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { parts } from '@coterie/test-support/manual/manual';
import { text } from '@coterie/test-support/sources';
import type { Browser, Page } from 'playwright-core';
import { browser, openBrowser } from '@coterie/test-support/browser';

const BUILD_MS = 600_000;
const PHONE = { width: 375, height: 667 };

describeWith([browser], 'The site of the manual', function () {
  this.timeout(BUILD_MS + 60_000);
  const problems: string[] = [];
  let server: ChildProcess;
  let origin: string;
  let chromium: Browser | undefined;
  let page: Page;

  before(async () => {
    const port = await freeTcpPort();
    origin = `http://127.0.0.1:${port}`;
    const log = join(temporaryFolder('coterie-site-'), 'log');
    const said = (): string => readFileSync(log, 'utf8');
    server = launch([process.execPath, 'site/main.mjs', '--port', `${port}`], { cwd: ROOT, log });
    await until(() => server.exitCode !== null || said().includes(origin), said, BUILD_MS, 500);
    assert.equal(server.exitCode, null, said());
    chromium = await openBrowser();
  });

  after(async () => {
    await chromium?.close();
    await killAll([server]);
  });

  beforeEach(async () => {
    page = await chromium!.newPage({ baseURL: origin });
    page.on('pageerror', ({ message }) => problems.push(message));
    page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
    await page.route(
      (url) => url.origin !== origin,
      (route) => {
        problems.push(`a request to ${route.request().url()}`);
        return route.abort();
      },
    );
  });

  afterEach(async () => {
    await page.close();
    assert.deepEqual(problems.splice(0), []);
  });

  /** Buttons work only once Vue has mounted. */
  async function open(path: string): Promise<void> {
    await page.goto(path);
    await page.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined');
  }

  it('has links that lead to a page, and to the heading that they name', () => {
    const pages = new Map(
      readdirSync(join(ROOT, 'site/dist'), { recursive: true, encoding: 'utf8' })
        .filter((path) => path.endsWith('.html'))
        .map((path) => [`/${path}`, text(`site/dist/${path}`)]),
    );
    const links = [...pages].flatMap(([path, html]) =>
      Array.from(html.matchAll(/<a [^>]*?href="([^":]+)"/g), ([, href]) => new URL(href!, origin + path)),
    );
    const broken = links.filter(({ pathname, hash }) => {
      const html = pages.get(pathname.replace(/\/$/, '/index.html'));
      return html === undefined || (hash !== '' && !html.includes(` id="${decodeURI(hash.slice(1))}"`));
    });
    assert.ok(links.some(({ pathname }) => /^\/examples\/\w+\/src\//.test(pathname)));
    assert.deepEqual(broken.map(String), []);
  });

  it('has each page of the manual in its sidebar', async () => {
    await open('/');
    const sidebar = await page.locator('.VPSidebar').innerHTML();
    const missing = [...parts.values()]
      .flat()
      .filter((path) => !sidebar.includes(`href="/${path.replace(/\.md$/, '.html')}`));
    assert.deepEqual(missing, []);
  });

  it('finds an error code, and leads to its section', async () => {
    await open('/');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill('COTERIE_E_PLUGIN_RESERVED');
    await page.locator('.VPLocalSearchBox .result').first().click();
    await page.waitForURL('/docs/reference/errors.html#coterie_e_plugin_reserved');
    await page.locator('.VPDoc #coterie_e_plugin_reserved').waitFor();
  });

  /** Each search begins on a new page, so that no result of an earlier one is left. */
  async function firstResult(query: string): Promise<string | null> {
    await open('/');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill(query);
    const found = await page.locator('.VPLocalSearchBox .result').first().getAttribute('href');
    await page.getByRole('searchbox').fill('');
    await page.waitForFunction('!sessionStorage.getItem("vitepress:local-search-filter")');
    return found;
  }

  it('lists an exact error code first, also if other codes or the guides contain its words', async () => {
    for (const code of ['COTERIE_E_CLUSTER', 'COTERIE_E_BACKUP', 'coterie_e_argument'])
      assert.equal(await firstResult(code), `/docs/reference/errors.html#${code.toLowerCase()}`);
    assert.match((await firstResult('the key is wrong [COTERIE_E_CLUSTER]'))!, /#coterie_e_cluster$/);
  });

  it('answers a question with the guide, although that lacks some of its words', async () => {
    for (const [question, answer] of [
      ['background job', '/docs/building/recipes.html#background-jobs'],
      ['how to run a background job', '/docs/building/recipes.html#background-jobs'],
      ['How do I add a node?', '/docs/operating/operating.html#add-or-remove-a-node'],
      ['how to upgrade without downtime', '/docs/operating/upgrading.html#upgrade-coterie'],
    ] as const)
      assert.equal(await firstResult(question), answer, question);
  });

  it('opens a folder without its slash, and has a page for an unknown path', async () => {
    await open('/docs');
    assert.equal(page.url(), `${origin}/docs/`);
    assert.equal((await page.request.get('/docs/start/tutorial')).status(), 200);
    const unknown = await page.request.get('/docs/nothing');
    assert.equal(unknown.status(), 404);
    assert.match(await unknown.text(), /<title>404/);
  });

  it('keeps the labels of diagrams readable on a phone, where a wide diagram scrolls', async () => {
    await page.setViewportSize(PHONE);
    for (const path of ['/', '/docs/concepts/concepts.html', '/docs/internals/transactions.html']) {
      await open(path);
      const diagrams = await page.locator('.diagram').all();
      assert.ok(diagrams.length > 0, path);
      for (const diagram of diagrams) {
        const label = (await diagram.locator('text').filter({ hasText: /\w/ }).first().boundingBox())!;
        assert.ok(label.height >= 11, `${path} has a label of ${label.height} px`);
        await diagram.evaluate((figure) => (figure.scrollLeft = figure.scrollWidth));
        const { x, width } = (await diagram.locator('> svg').boundingBox())!;
        assert.ok(x + width <= PHONE.width, `${path} has a diagram whose end cannot be seen`);
      }
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), PHONE.width, path);
    }
  });

  it('draws diagrams', async () => {
    await open('/docs/internals/transactions.html');
    await page.locator('.diagram svg').getByText('the token', { exact: true }).waitFor();
  });

  it('fits a phone, where a menu has the sidebar', async () => {
    await page.setViewportSize(PHONE);
    for (const path of ['/', '/docs/reference/errors.html', '/docs/concepts/concepts.html']) {
      await open(path);
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), PHONE.width, path);
    }
    await page.getByRole('button', { name: 'Menu' }).click();
    await page.locator('.VPSidebar a').first().click();
    await page.waitForURL('/docs/start/tutorial.html');
  });

  it('has scripts with correct types, which lint cannot check without their packages', () => {
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
    const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', join(ROOT, 'site')], {
      encoding: 'utf8',
    });
    assert.equal(status, 0, stdout);
  });
});
