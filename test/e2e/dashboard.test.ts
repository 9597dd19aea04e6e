import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient } from '@coterie/engine-cpg/client';
import { value } from '@coterie/sdk';
import { EngineAdmin, EngineInspector, use } from '@coterie/sdk/define';
import { describeWith, program, temporaryFolder, until } from '@coterie/test-support';
import { browser, openBrowser } from '@coterie/test-support/browser';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import {
  COTERIE,
  DashboardTab,
  PATIENCE,
  serve,
  SHOP,
  shopProject,
  type Served,
} from '@coterie/test-support/dashboard';
import type { Browser, Page } from 'playwright-core';

/** What a page would run if it read the texts of users as HTML. */
const HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=1</script>\u001b[2J\u202e';
const SHOWN = HOSTILE.replace('\u001b', '\\x1b').replace('\u202e', '\\u202e');

const NOTE = { text: `a   b${'x'.repeat(4995)}`, bytes: Buffer.alloc(1024, 0xab) };
const FAMILY = '👨‍👩‍👧';
const DAY = new Date('2030-01-31T12:00:00Z');
const ODD = 'keys_of_every_kind_that_a_table_can_have';
const ODD_KEYS = [
  7,
  '7',
  true,
  '',
  'two  spaces',
  `it's "so"\n`,
  HOSTILE,
  DAY,
  ['a, b', DAY, -1.5],
  1e16,
  '007',
];
const PROGRAMS = `sam {
process {\nname: web\ncommand: sleep 3600\n}
process {\nname: mail\ncommand: echo 'no   <b>relay</b>'; exit 3\npolicy: quit\n}
}`;
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

describeWith([browser, program('setpriv')], 'the dashboard in a browser', function () {
  this.timeout(180_000);
  let cluster: Cluster;
  let runDir: string;
  const projects: Record<number, string> = {};
  let dashboard: Served;
  let chromium: Browser;
  let tab: DashboardTab;
  let page: Page;
  let failed = false;

  before(async () => {
    const project = (node: number) => (projects[node] ??= shopProject(temporaryFolder('coterie-dashboard-')));
    const sections = (node: number) => (node === 1 ? PROGRAMS : '');
    cluster = await startRing({ nodes: 3, token: 1000, project, sections });
    ({ runDir } = cluster.node(1));
    await using admin = await EngineAdmin.connect(SHOP, { runDir });
    await admin.load('notes', [{ key: 'long', row: NOTE }]);
    await admin.load(
      'orders',
      numbers(0, 120).map((key) => ({
        key,
        row: { item: `item ${key % 60}`, placed: new Date(+DAY + key) },
      })),
    );
    await admin.load(
      ODD,
      ODD_KEYS.map((key, row) => ({ key, row })),
    );
    // The dashboard reuses a listing of the database for a second, so it could miss a key that is set later.
    await using database = await ConfdbClient.connect({ runDir });
    await database.set('shop.long', value.string(NOTE.text));
    await database.set('shop.emoji', value.string(FAMILY.repeat(50)));
    dashboard = await serve([...COTERIE, 'dashboard', '--run-dir', runDir, '--port', '0']);
    chromium = await openBrowser();
    tab = await DashboardTab.open(chromium, dashboard.said);
    ({ page } = tab);
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(async () => {
    await chromium?.close();
    await dashboard?.[Symbol.asyncDispose]();
    if (cluster !== undefined) await endRing(cluster, failed);
    assert.deepEqual(tab?.errors, []);
  });

  const rows = (table: string) => tab.rows(table);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const choose = async (view: string): Promise<void> => {
    await tab.show('Data');
    await page.getByLabel('Show').selectOption(view);
    await tab.hasRead();
  };
  const find = async (text: string): Promise<void> => {
    await page.getByRole('searchbox').fill(text);
    await button('Find').click();
    await tab.hasRead();
  };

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
    await tab.fits('ring');
    await cluster.quiet();
  });

  it('shows what users name as text, and finds it in the database', async () => {
    await using groups = await CpgClient.connect({ runDir });
    await groups.join(HOSTILE);
    await using database = await ConfdbClient.connect({ runDir });
    await database.set('shop.note', value.string(HOSTILE));
    await tab.show('Engines');
    await rows('Process groups').filter({ hasText: SHOWN }).waitFor();
    await tab.fits('engines');
    await tab.show('Database');
    await page.getByRole('searchbox').fill('SHOP.note onerror');
    const found = rows('Database').filter({ hasText: 'shop.note' });
    await found.waitFor();
    assert.equal(await rows('Database').count(), 1);
    assert.deepEqual(await found.locator('td').allTextContents(), ['str', SHOWN]);
    assert.notEqual(await page.title(), '1');
  });

  it('expands a long value to all that is stored', async () => {
    await choose('table.notes');
    await tab.lists('Data', ["'long'"]);
    await tab.fits('data');
    for (const _ of Object.keys(NOTE)) await button('Show all').first().click();
    // Unlike the text content, the inner text loses the spaces that the browser collapses.
    assert.deepEqual(await rows('Data').locator('td span').allInnerTexts(), [
      `'${NOTE.text}'`,
      `<Buffer${' ab'.repeat(1024)}>`,
    ]);
    await tab.fits('data-expanded');

    await tab.show('Database');
    await page.getByRole('searchbox').fill('shop.long');
    await button('Show all').click();
    assert.equal(await rows('Database').locator('td span').innerText(), NOTE.text);
    await page.getByRole('searchbox').fill('shop.emoji');
    assert.equal(await rows('Database').locator('td span').innerText(), `${FAMILY.repeat(37)}…`);
  });

  it('pages long lists, and shows each new page from its top', async () => {
    const next = async (table: string, place: string | number[]): Promise<void> => {
      await button('Next').click();
      await (typeof place === 'string' ? tab.says(place) : tab.lists(table, place.map(String)));
      const { y } = (await rows(table).first().boundingBox())!;
      assert.ok(y > 0 && y < 600, `the first row of ${table} is at ${y}`);
    };
    await choose('table.orders');
    await next('Data', numbers(50, 100));
    await next('Data', numbers(100, 120));
    assert.ok(await button('Next').isDisabled());
    await tab.fits('data-pages');
    await button('Previous').click();
    await tab.lists('Data', numbers(50, 100).map(String));

    await tab.show('Database');
    await page.getByRole('searchbox').fill('');
    await next('Database', '101 to 200 of');
    await tab.fits('database');

    await using groups = await CpgClient.connect({ runDir });
    for (const i of numbers(100, 610)) await groups.join(`room ${i}`);
    await tab.show('Engines');
    // The traffic clients of the three nodes are in a group too.
    await tab.says('1 to 100 of 513');
    for (const i of numbers(1, 6)) await next('Process groups', `${i}01 to`);
    await tab.lists(
      'Process groups',
      numbers(597, 610).map((i) => `room ${i}`),
    );
    await button('First').click();
    await tab.says('1 to 100 of 513');
    await button('Last').click();
    await tab.says('501 to 513 of 513');
  });

  it('goes to the last page of a table, returns to it, and leaves it when its rows are gone', async () => {
    await using admin = await EngineAdmin.connect(SHOP, { runDir });
    const keys = numbers(120, 210);
    await admin.load(
      'orders',
      keys.map((key) => ({ key, row: { item: 'more', placed: new Date(0) } })),
    );
    const lists = (from: number, to: number) => tab.lists('Data', numbers(from, to).map(String));
    await choose('table.orders');
    await button('Last').click();
    await lists(160, 210);
    await tab.fits('data-last');
    await tab.show('Ring');
    await tab.show('Data');
    await lists(160, 210);
    await page.reload();
    await lists(160, 210);
    await button('Previous').click();
    await lists(110, 160);
    await button('First').click();
    await lists(0, 50);
    await page.getByLabel('Find by').selectOption('item');
    await find('more');
    await button('Last').click();
    await lists(160, 210);
    await button('Previous').click();
    await lists(120, 160);

    await choose('table.orders');
    await button('Last').click();
    await lists(160, 210);
    await Promise.all(keys.map((key) => admin.delete('orders', key)));
    await button('Refresh').click();
    await lists(70, 120);
  });

  it('goes back by keys after rows before the page have come and gone', async () => {
    await using admin = await EngineAdmin.connect(SHOP, { runDir });
    const turn = async (name: string, keys: readonly number[]): Promise<void> => {
      await button(name).click();
      await tab.lists('Data', keys.map(String));
    };
    await choose('table.orders');
    await turn('Next', numbers(50, 100));
    await turn('Next', numbers(100, 120));
    const added = [...numbers(-70, 0), 99.5];
    await admin.load(
      'orders',
      added.map((key) => ({ key, row: { item: 'new', placed: DAY } })),
    );
    await turn('Previous', [...numbers(51, 100), 99.5]);
    await turn('Previous', numbers(1, 51));
    await Promise.all(added.map((key) => admin.delete('orders', key)));
    await turn('Previous', [0]);
    assert.ok(await button('Previous').isDisabled());
    await turn('Next', numbers(1, 51));
  });

  it('keeps the field of a search on a refresh, and leads from a damaged cursor to the first page', async () => {
    await choose('table.orders');
    await page.getByLabel('Find by').selectOption('placed');
    await button('Next').click();
    await tab.lists('Data', numbers(50, 100).map(String));
    await Promise.all([page.waitForResponse(/data\?/), button('Refresh').click()]);
    assert.equal(await page.getByLabel('Find by').inputValue(), 'placed');
    await page.goto(`${dashboard.said}#data?engine=shop&view=table.orders&after=damaged`);
    await page.reload();
    await tab.says('the cursor is not from this listing');
    await tab.fits('data-damaged');
    await button('First').click();
    await tab.lists('Data', numbers(0, 50).map(String));
  });

  it('keeps a date on one line beside a long text', async () => {
    await using admin = await EngineAdmin.connect(SHOP, { runDir });
    await admin.load('orders', [{ key: -1, row: { item: 'word '.repeat(55), placed: DAY } }]);
    await choose('table.orders');
    await button('Refresh').click();
    await tab.says('word word');
    await tab.fits('data-dates');
    const date = rows('Data').first().getByText(DAY.toISOString());
    assert.ok((await date.boundingBox())!.height < 30);
    await admin.delete('orders', -1);
  });

  it('stops saying that all is well while the daemon does not respond', async () => {
    await using context = await chromium.newContext();
    const daemon: { trouble?: string } = {};
    // This cluster has a failed program, so it is never well.
    await context.route('**/updates*', async (route) => {
      const update = await (await route.fetch()).json();
      await route.fulfill({ json: { ...update, ...daemon, state: { ...update.state, findings: [] } } });
    });
    const other = await DashboardTab.open(context, dashboard.said);
    await other.says('All is well.');
    daemon.trouble = 'it has gone';
    await other.says('The present state of the cluster is unknown.');
    assert.equal(await other.page.getByText('All is well.').count(), 0);
    await context.unrouteAll({ behavior: 'ignoreErrors' });
  });

  it('has room in each chart for a time at the end of its axis', async () => {
    await using context = await chromium.newContext({ viewport: { width: 320, height: 720 } });
    await context.route('**/updates*', async (route) => {
      const update = await (await route.fetch()).json();
      await route.fulfill({ json: { ...update, now: Math.floor(update.now / 60_000) * 60_000, points: [] } });
    });
    // Notes on the canvas where the last time ends, which is drawn around its x.
    await context.addInitScript(`{
      const { fillText } = CanvasRenderingContext2D.prototype;
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        if (text.includes(':')) this.canvas.room = this.canvas.width - x - this.measureText(text).width / 2;
        fillText.call(this, text, x, y);
      };
    }`);
    const other = await DashboardTab.open(context, dashboard.said);
    await other.says('Token rotation');
    let rooms: number[] = [];
    const haveRoom = async () => {
      rooms = await other.page.locator('canvas').evaluateAll((all) => all.map(({ room }) => room));
      return rooms.length === 4 && rooms.every((room) => room >= 0 && room < 32);
    };
    await until(haveRoom, () => `room after the last times, instead of ${rooms} px`, PATIENCE, 50);
    await context.unrouteAll({ behavior: 'ignoreErrors' });
  });

  it('finds every key and indexed value as it shows them', async () => {
    await choose(`table.${ODD}`);
    await rows('Data')
      .nth(ODD_KEYS.length - 1)
      .waitFor();
    await tab.fits('data-keys');
    for (const key of await rows('Data').locator('th').allInnerTexts()) {
      await find(key);
      await tab.lists('Data', [key]);
    }
    for (const [typed, key] of [
      ['007', "'007'"],
      ['"7"', "'7'"],
      [`{"$":"Date","v":"2030-01-31T12:00Z"}`, DAY.toISOString()],
    ] as const) {
      await find(typed);
      await tab.lists('Data', [key]);
    }
    await find("'8'");
    await tab.says('No row has exactly this value.');
    await choose('table.orders');
    for (const [field, text, keys] of [
      ['item', "'item 3'", ['3', '63']],
      ['placed', '2030-01-31T12:00:00.005Z', ['5']],
    ] as const) {
      await page.getByLabel('Find by').selectOption(field);
      await find(text);
      await tab.lists('Data', keys);
    }
  });

  it('returns to its view after a reload, the skip link and the back button', async () => {
    await choose('table.orders');
    await find('17');
    await page.reload();
    await tab.lists('Data', ['17']);
    await page.keyboard.press('Tab');
    await page.getByRole('link', { name: 'Skip to content' }).press('Enter');
    assert.equal(await page.locator(':focus').getAttribute('id'), 'content');
    assert.match(page.url(), /#data\?engine=shop&view=table.orders&value=17$/);
    await choose('table.notes');
    await tab.lists('Data', ["'long'"]);
    await page.goBack();
    await tab.lists('Data', ['17']);
    assert.equal(await page.getByLabel('Show').inputValue(), 'table.orders');
    await page.goto(`${dashboard.said}#data?engine=shop&view=table.dropped`);
    await tab.says('The engine has no table "dropped".');
    await choose('table.notes');
    await tab.lists('Data', ["'long'"]);
  });

  it('shows the supervised programs, and the settings of each', async () => {
    await tab.show('Programs');
    await rows('Supervised')
      .filter({ hasText: /^webrunning/ })
      .waitFor();
    await rows('Supervised')
      .filter({ hasText: /^mailfailed.*quit.*3/ })
      .waitFor();
    assert.equal(await page.locator('pre').innerText(), 'no   <b>relay</b>');
    await tab.fits('programs');
    await tab.show('Database');
    await page.getByRole('searchbox').fill('sam.process. command');
    await tab.lists('Database', ['sam.process.mail.command', 'sam.process.web.command']);
  });

  it('shows the jobs that wait, run and have failed', async () => {
    await using shop = use({ ...SHOP, commands: [], queries: [], events: [], arity: {} }, { runDir });
    await shop.call('schedule', 'remind', 86_400_000, 300);
    for (const action of ['ship', 'charge']) await shop.call('schedule', action, 0, 1);
    await using inspector = await EngineInspector.connect(SHOP, { runDir });
    const states = async () =>
      new Set((await inspector.timers({ limit: 1000 })).items.map(({ state }) => state));
    await until(async () => (await states()).size === 3, 'a job in each state', PATIENCE, 200);
    for (const [view, count, row] of [
      ['waiting', 50, /waiting.*remind\(0\)/],
      ['running', 1, /running.*ship\(0\)/],
      ['failing', 1, /given up.*charge\(0\).*the card was declined/],
    ] as const) {
      await choose(view);
      await rows('Data').filter({ hasText: row }).waitFor();
      assert.equal(await rows('Data').count(), count, view);
      await tab.fits(`jobs-${view}`);
    }
    await choose('waiting');
    await button('Last').click();
    await rows('Data').last().filter({ hasText: 'remind(299)' }).waitFor();
    await button('Previous').click();
    await rows('Data').last().filter({ hasText: 'remind(249)' }).waitFor();
    await inspector.dropAll('ship', { pending: true });
  });

  it('works in more tabs than a browser has connections to one server', async () => {
    await using context = await chromium.newContext();
    for (const _ of numbers(0, 7))
      await (await DashboardTab.open(context, `${dashboard.said}#engines`)).says('Seen from node 1');
    await (
      await DashboardTab.open(context, `${dashboard.said}#data?view=table.notes`)
    ).lists('Data', ["'long'"]);
  });

  it('says that a node has gone, and keeps that incident when its own node is killed and starts again', async () => {
    await tab.show('Ring');
    await cluster.node(3).die();
    await tab.says('A node is not in the ring');
    await tab.says('Without the history of node3');
    await cluster.start(3);
    await cluster.agree([1, 2, 3], PATIENCE);
    const incidents = page.locator('#changes > li');
    const earlier = incidents.filter({ hasText: /node3 left the ring.*node3 vanished.*node3 joined \(ring/ });
    const heading = earlier.locator('strong').filter({ hasText: /node1, node2, quorate\)$/ });
    const title = await heading.innerText();
    await cluster.node(1).kill();
    const alert = page.getByRole('alert');
    await alert.filter({ hasText: 'The daemon is not responding' }).waitFor();
    await cluster.start(1);
    await alert.waitFor({ state: 'hidden' });
    await incidents
      .filter({ hasText: /node1 started again \(.*node3, quorate\)The daemon of node1 crashed/ })
      .waitFor();
    assert.equal(await earlier.locator('strong').innerText(), title);
    assert.doesNotMatch((await earlier.textContent())!, /node1 crashed/);
    await cluster.agree([1, 2, 3], PATIENCE);
    await tab.fits('ring-incidents');
    for (const incident of await incidents.all()) {
      const times = (await incident.locator('.further, .loss').allInnerTexts()).map(
        (line) => /\d\d:\d\d:\d\d/.exec(line)![0],
      );
      // The order is only known within one day.
      if (!times.some((time) => time.startsWith('23:5'))) assert.deepEqual(times, times.toSorted());
    }
  });

  it('shows, as status and doctor do, that a node runs another version of a plugin', async () => {
    const manifest = join(projects[3]!, 'node_modules/shop/package.json');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace('"1.0.0"', '"1.1.0"'));
    await cluster.node(3).kill();
    await cluster.start(3);
    await cluster.agree([1, 2, 3], PATIENCE);
    const notice =
      'The nodes run different versions of the plugin shop: 1.0.0 on nodes 1, 2; 1.1.0 on node 3.';
    await tab.says(notice);
    await tab.fits('ring-versions');
    const [node, coterie] = COTERIE;
    const output = (...args: string[]): string =>
      spawnSync(node, [coterie, ...args, '--run-dir', cluster.node(3).runDir], { encoding: 'utf8' }).stdout;
    const { pluginVersions, findings } = JSON.parse(output('status', '--json'));
    assert.deepEqual(pluginVersions.shop, { 1: '1.0.0', 2: '1.0.0', 3: '1.1.0' });
    assert.doesNotMatch(JSON.stringify(findings), /versions/);
    assert.ok(output('doctor').includes(`notice   ${notice}`));
  });

  it('marks the rows that it cannot refresh, shows none under a wrong name, and recovers by itself', async () => {
    const other = await DashboardTab.open(chromium, `${dashboard.said}#database`);
    await other.says('Read at');
    await choose('table.notes');
    await tab.lists('Data', ["'long'"]);
    await cluster.node(1).kill();
    for (const each of [tab, other]) await each.says(/These rows are from .*, and cannot be refreshed/);
    await tab.fits('data-stale');
    await choose('table.orders');
    await tab.says('Cannot read this');
    assert.equal(await rows('Data').count(), 0);
    await cluster.start(1);
    await tab.lists('Data', numbers(0, 50).map(String));
    for (const each of [tab, other]) await each.says('Read at');
    await other.page.close();
    await cluster.agree([1, 2, 3], PATIENCE);
  });

  it('follows its node when a development cluster starts again', async () => {
    const project = shopProject(temporaryFolder('coterie-dashboard-'));
    // An engine's project has no ipc-qb either, from which the daemon would learn the processes of its clients.
    const manifest = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'));
    delete manifest.dependencies['@coterie/ipc-qb'];
    writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
    const start = () => serve([...COTERIE, 'dev', '--nodes', '2', '--no-demo'], project, /stays up/);
    await using first = await start();
    await using follower = await serve([...COTERIE, 'dashboard', '--node', '2', '--port', '0'], project);
    const other = await DashboardTab.open(chromium, `${follower.said}#data`);
    await other.says('There are none.');
    await other.show('Programs');
    await other
      .rows('Connected')
      .filter({ hasText: /^unidentified programsunknown.*quorum/ })
      .waitFor();
    await other.fits('programs-unidentified');
    await other.show('Data');
    await first[Symbol.asyncDispose]();
    await other.says('cannot be refreshed');
    await using _second = await start();
    await other.page.getByRole('alert').waitFor({ state: 'hidden' });
    await other.says('Read at');
    await other.says('Seen from node 2');
    await other.show('Database');
    await other.says(/\d+ of \d+ keys/);
    await other.page.close();
  });
});
