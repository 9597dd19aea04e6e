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

const isPlain = (cursor: string): boolean =>
  /1980-02-03.*ada@example/s.test(Buffer.from(cursor, 'base64url').toString());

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
      /** Returns the cursor that all nodes issue, and checks that they all read it and the others. */
      const issued = async (form: 'plain' | 'encrypted', ...others: string[]): Promise<string> => {
        // The form changes with a write that follows the change of the ring, and queries do not wait for that write.
        for (const node of NODES)
          await deployment.until(
            async () => isPlain((await page(node)).next) === (form === 'plain'),
            `${form} cursors on node ${node}`,
          );
        const { next } = await page(1);
        for (const node of NODES) {
          assert.equal((await page(node)).next, next);
          for (const cursor of [next, ...others]) assert.equal((await page(node, cursor)).name, 'Bo');
        }
        return next;
      };
      const coterie = (...args: string[]): unknown =>
        execFileSync(process.execPath, [join(ROOT, 'packages/cli/bin/coterie.js'), ...args]);

      await deployment.client(1).call('put', 'ada@example.org', { name: 'Ada', born: '1980-02-03' });
      await deployment.client(1).call('put', 'bo@example.org', { name: 'Bo', born: '1990-04-05' });
      const plain = await issued('plain');
      for (const node of [1, 2]) await replace(node, current);
      assert.equal(await issued('plain'), plain);

      await replace(3, current);
      const encrypted = await issued('encrypted', plain);
      const backup = join(deployment.folder, 'monday.backup');
      coterie('backup', backup, '--run-dir', deployment.runDir(1));

      await replace(1, released);
      assert.equal(await issued('plain'), plain);
      assert.equal((await page(2, encrypted)).name, 'Bo');
      await deployment.client(1).call('put', 'cy@example.org', { name: 'Cy', born: '2000-06-07' });
      await replace(1, current);
      assert.equal(await issued('encrypted', plain), encrypted);

      await deployment.kill(...NODES);
      for (const node of NODES) {
        rmSync(deployment.stateDir(node), { recursive: true });
        coterie('restore', backup, deployment.stateDir(node));
        deployment.start(node, current);
      }
      assert.equal(await issued('encrypted'), encrypted);
      assert.equal((await page(1, encrypted)).next, null);
    });
  });
});
