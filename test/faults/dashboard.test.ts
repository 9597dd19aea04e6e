import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EngineAdmin } from '@coterie/sdk/define';
import { describeWith, program, root, temporaryFolder } from '@coterie/test-support';
import { browser, openBrowser } from '@coterie/test-support/browser';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { boot } from '@coterie/test-support/cluster/scenarios';
import {
  COTERIE,
  DashboardTab,
  PATIENCE,
  serve,
  SHOP,
  shopProject,
  TABS,
  type Served,
} from '@coterie/test-support/dashboard';

type Box = Record<'x' | 'y' | 'width' | 'height', number>;

const IDS = [1, 2, 3];
const READER = 61_001;
const STRANGER = 61_002;
const nameOf = (id: number | string): string => `orders-production-eu-west-${id}.internal.example`;

describeWith(
  [browser, root, ...['ip', 'iptables', 'nsenter', 'setpriv'].map(program)],
  'The dashboard on a host of its own',
  function () {
    this.timeout(240_000);
    let hosts: Hosts;
    let cluster: Cluster;
    let dashboard: Served;

    before(async () => {
      const project = shopProject(temporaryFolder('coterie-dashboard-'));
      hosts = await Hosts.create(IDS);
      const plan = {
        transport: 'knet',
        encrypted: true,
        token: 1000,
        sections: `readers {\nuid: ${READER}\n}`,
      };
      cluster = Cluster.create({ ...plan, nodes: IDS.map(() => 'coteried'), project: () => project }, hosts);
      for (const id of IDS) {
        const path = join(cluster.folder, `${id}`, 'corosync.conf');
        writeFileSync(
          path,
          readFileSync(path, 'utf8').replace(/name: node(\d)/g, (_, n: string) => `name: ${nameOf(n)}`),
        );
      }
      await boot(IDS, 0).run(cluster);
      await note(2, 'first');
      dashboard = await serve(
        hosts.on(1, ...COTERIE, 'dashboard', '--run-dir', cluster.node(1).runDir, '--host', '0.0.0.0'),
      );
    });

    after(async () => {
      await dashboard?.[Symbol.asyncDispose]();
      await cluster?.dispose(false);
    });

    async function note(node: number, key: string): Promise<void> {
      await using admin = await EngineAdmin.connect(SHOP, { runDir: cluster.node(node).runDir });
      await admin.load('notes', [{ key, row: 'private' }]);
    }

    /** Opens the page of host 1 in a browser that a user runs on a host. */
    async function visit(
      host: number,
      uid: number,
      look: (tab: DashboardTab) => Promise<void>,
    ): Promise<void> {
      const user = ['setpriv', '--reuid', `${uid}`, '--regid', `${uid}`, '--clear-groups'];
      await using chromium = await openBrowser(hosts.on(host, ...user));
      await look(
        await DashboardTab.open(chromium, `http://${host === 1 ? 'localhost' : hosts.address(1)}:8405/`),
      );
    }

    async function seesAllButTheData(tab: DashboardTab): Promise<void> {
      await tab.says('3 of 3 votes');
      await tab.show('Database');
      await tab.rows('Database').first().waitFor();
      await tab.show('Data');
      await tab.says('Only root and the user who has started the dashboard may see it.');
      assert.doesNotMatch(await tab.page.content(), /private|notes/);
      assert.deepEqual(tab.errors, []);
    }

    it("shows a local reader all but the engines' data", () => visit(1, READER, seesAllButTheData));

    it("shows another machine all but the engines' data after --host", () => visit(2, 0, seesAllButTheData));

    it('shows nothing to a local user whom the daemon refuses', () =>
      visit(1, STRANGER, async ({ page }) => {
        assert.match(await page.locator('body').innerText(), /^User 61002 may not connect to the daemon/);
      }));

    it('says on every tab that a partition has cost the quorum, catches up when it heals, and keeps the loss in view', () =>
      visit(1, 0, async (tab) => {
        const alert = tab.page.getByRole('alert');
        await tab.says('3 of 3 votes');
        await alert.waitFor({ state: 'hidden' });
        await hosts.partition([1], [2, 3]);
        for (const view of TABS) {
          await tab.show(view);
          await alert.filter({ hasText: 'There is no quorum on node 1 (1 of 3 votes, 2 needed)' }).waitFor();
          await tab.fits(`partition-${view.toLowerCase()}`);
        }
        await tab.show('Ring');
        const picture = tab.page.locator('#picture');
        assert.deepEqual(await picture.locator('.name').allTextContents(), IDS.map(nameOf));
        // In one step, because the page may draw the picture again or move it at any time.
        const [frame, ...names] = (await tab.page
          .locator('#picture, #picture .name')
          .evaluateAll((all) => all.map((each) => each.getBoundingClientRect().toJSON()))) as [Box, ...Box[]];
        for (const { x, y, width, height } of names) {
          assert.ok(x >= frame.x && x + width <= frame.x + frame.width, 'a name is cut off at the side');
          assert.ok(
            y >= frame.y && y + height <= frame.y + frame.height,
            'a name is cut off at the top or bottom',
          );
        }
        await cluster.agree([2, 3], PATIENCE);
        await note(2, 'second');
        await tab.show('Data');
        await tab.lists('Data', ["'first'"]);
        await hosts.heal();
        await alert.waitFor({ state: 'hidden' });
        await tab.lists('Data', ["'first'", "'second'"]);
        await cluster.agree(IDS, PATIENCE);
        await tab.show('Ring');
        await cluster.node(3).die();
        const changes = tab.page.locator('#changes');
        await changes
          .getByText(`${nameOf(3)} left the ring`)
          .filter({ hasText: /, quorate\)$/ })
          .first()
          .waitFor();
        await changes
          .getByText(`${nameOf(1)} lost quorum for`)
          .first()
          .waitFor();
        await tab.fits('ring-loss');
        assert.deepEqual(tab.errors, []);
      }));
  },
);
