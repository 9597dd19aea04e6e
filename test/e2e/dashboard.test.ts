import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient } from '@coterie/engine-cpg/client';
import { value } from '@coterie/sdk';
import { describeWith, program, ROOT } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import type { Browser, Page } from 'playwright-core';
import { browser, openBrowser } from './browser.js';

const coterie = join(ROOT, 'packages/cli/bin/coterie.js');
/** What a page would run if it read the texts of users as HTML. */
const HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=1</script>\u001b[2J\u202e';
const SHOWN = HOSTILE.replace('\u001b', '\\x1b').replace('\u202e', '\\u202e');
const PATIENCE = 60_000;

describeWith([browser, program('setpriv')], 'the dashboard in a browser', function () {
  this.timeout(180_000);
  let cluster: Cluster;
  let dashboard: RunningProgram;
  let chromium: Browser;
  let page: Page;
  let url: string;
  /** Errors of the page, and what its policy forbids. */
  const errors: string[] = [];
  let failed = false;

  before(async () => {
    cluster = await startRing({ nodes: 3, token: 1000 });
    const { runDir } = cluster.node(1);
    dashboard = new RunningProgram(coterie, ['dashboard', '--run-dir', runDir, '--port', '0'], {});
    await dashboard.says(/http/);
    url = /http\S+/.exec(dashboard.lines(/http/)[0]!)![0];
    chromium = await openBrowser();
    page = await chromium.newPage();
    page.setDefaultTimeout(PATIENCE);
    page.on('pageerror', ({ message }) => errors.push(message));
    page.on('console', (message) => {
      if (message.type() === 'error') errors.push(message.text());
    });
    await page.goto(url);
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(async () => {
    await chromium?.close();
    dashboard?.interrupt();
    await dashboard?.ended();
    await endRing(cluster, failed);
  });

  const rows = (table: string) => page.getByRole('region', { name: table }).locator('tbody tr');

  it('shows the ring and what the nodes send', async () => {
    await page.getByText('3 of 3 votes, 2 needed').waitFor();
    assert.equal(await rows('Nodes').count(), 3);
    await page.getByRole('img', { name: '3 of 3 nodes are in the ring' }).waitFor();
    cluster.load(300, 20_000);
    // More than "0" or "<1".
    await rows('Nodes')
      .first()
      .getByRole('cell', { name: /^[1-9][\d,]*$/ })
      .first()
      .waitFor();
    await page
      .getByRole('figure')
      .filter({ hasText: /Messages per second [1-9]/ })
      .waitFor();
    await cluster.quiet();
  });

  it('shows what users name as text, and finds it in the database', async () => {
    const { runDir } = cluster.node(1);
    await using groups = await CpgClient.connect({ runDir });
    await groups.join(HOSTILE);
    await using database = await ConfdbClient.connect({ runDir });
    await database.set('shop.note', value.string(HOSTILE));
    await page.getByRole('link', { name: 'Engines' }).click();
    await rows('Process groups').filter({ hasText: SHOWN }).waitFor();
    await page.getByRole('link', { name: 'Database' }).click();
    await page.getByRole('searchbox').fill('SHOP note');
    const found = rows('Database').filter({ hasText: 'shop.note' });
    await found.waitFor();
    assert.equal(await rows('Database').count(), 1);
    assert.deepEqual(await found.locator('td').allTextContents(), ['str', SHOWN]);
    assert.notEqual(await page.title(), '1');
  });

  it('fits a telephone', async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    for (const view of ['Ring', 'Engines', 'Database']) {
      await page.getByRole('link', { name: view }).click();
      // As a text, because these tests are not compiled for browsers.
      const beyond = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
      assert.equal(beyond, 0, view);
    }
  });

  it('says that a node or the daemon has gone, and continues when it is back', async () => {
    await page.getByRole('link', { name: 'Ring' }).click();
    await cluster.node(3).die();
    await page.getByText('A node is not in the ring').waitFor();
    await page.getByRole('listitem').filter({ hasText: 'node3 left' }).waitFor();
    await page.getByText('Without the history of node3').waitFor();
    await cluster.node(1).kill();
    const alert = page.getByRole('alert');
    await alert.filter({ hasText: 'The daemon is not responding' }).waitFor();
    await cluster.start(1, 3);
    await alert.waitFor({ state: 'hidden' });
    await page.getByText('3 of 3 votes').waitFor();
    assert.deepEqual(errors, []);
  });
});
