import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { execFileSync } from 'node:child_process';
import { ROOT } from '@coterie/test-support';
import { Deployment, NODES, type StartOptions } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  tables: { people: table().index('born') },
  expose: { calls: ['page'] },
  schemas: { page: true },
  commands: { put: ({ people }, email, row) => people.set(email, row) },
  queries: {
    page({ people }, after) {
      const { items, next } = people.by('born').page({ after, limit: 1 });
      return { name: items[0][1].name, next };
    },
  },
});`;

interface Page {
  readonly name: string;
  readonly next: string;
}

describe('The cursors of pages', function () {
  this.timeout(600_000);

  it('work through an upgrade from the previous release, a rollback, a backup and a restore', async () => {
    const released = { checkout: await releasedProject() };
    const current = { checkout: ROOT };
    await Deployment.of('member', SOURCE, released, async (deployment) => {
      const page = (node: number, after: string | null = null): Promise<Page> =>
        deployment
          .client(node)
          .withOptions({ auth: { id: 'eve' } })
          .call('page', after) as Promise<Page>;
      const replace = async (node: number, options: StartOptions): Promise<void> => {
        await deployment.stop(node);
        deployment.start(node, options);
        await deployment.ready(node);
      };
      /** Returns the cursor that all nodes issue, and checks that it is encrypted and that they all read it. */
      const issued = async (): Promise<string> => {
        const { next } = await page(1);
        assert.doesNotMatch(Buffer.from(next, 'base64url').toString(), /1980-02-03|ada@example/);
        for (const node of NODES) {
          assert.equal((await page(node)).next, next);
          assert.equal((await page(node, next)).name, 'Bo');
        }
        return next;
      };
      const coterie = (...args: string[]): unknown =>
        execFileSync(process.execPath, [join(ROOT, 'packages/cli/bin/coterie.js'), ...args]);

      await deployment.client(1).call('put', 'ada@example.org', { name: 'Ada', born: '1980-02-03' });
      await deployment.client(1).call('put', 'bo@example.org', { name: 'Bo', born: '1990-04-05' });
      const cursor = await issued();
      for (const node of NODES) {
        await replace(node, current);
        assert.equal(await issued(), cursor);
      }
      const backup = join(deployment.folder, 'monday.backup');
      coterie('backup', backup, '--run-dir', deployment.runDir(1));

      // The released node executes the next write, and must find no reason to turn encryption off.
      await replace(1, released);
      await deployment.client(1).call('put', 'cy@example.org', { name: 'Cy', born: '2000-06-07' });
      assert.equal(await issued(), cursor);

      await deployment.kill(...NODES);
      for (const node of NODES) {
        rmSync(deployment.stateDir(node), { recursive: true });
        coterie('restore', backup, deployment.stateDir(node));
        deployment.start(node, current);
      }
      for (const node of NODES) await deployment.ready(node);
      assert.equal(await issued(), cursor);
      assert.equal((await page(1, cursor)).next, null);
    });
  });
});
