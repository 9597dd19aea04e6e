import assert from 'node:assert/strict';
import { Deployment } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const ROWS = 10_000;
const MIGRATION = `{
  up: (row) => ({ ...row, extra: row.a === 9000 ? 'x'.repeat(999_000) : '' }),
  down: ({ extra, ...row }) => row,
  keeps: ['a', 'note'],
}`;

const sourceOf = (index = '', migration = ''): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  durable: true,
  tables: { rows: table({ indexes: ['a', ${index}], migrations: [${migration}] }) },
  commands: {
    fill({ rows }, from, count) {
      for (let a = from; a < from + count; a++) rows.set(a, { a, note: 'n'.repeat(200) });
    },
    clear: ({ rows }) => rows.clear(),
  },
  queries: {
    count: ({ rows }, field) => [rows.size, rows.by(field).count()],
    extra: ({ rows }, key) => rows.get(key).extra.length,
  },
});`;

describe('Passes over a table in a ring of daemons with the previous release', function () {
  this.timeout(600_000);

  it('build an index, migrate and clear over udpu with default settings', async () => {
    const transport = 'udpu';
    const checkout = await releasedProject();
    await Deployment.of('daemon', sourceOf(), { transport, size: 2 }, async (deployment) => {
      const [current, released] = [deployment.client(1), deployment.client(2)];
      for (let from = 0; from < ROWS; from += 500) await current.call('fill', from, 500);
      const source = sourceOf(`'note'`, MIGRATION);
      for (const node of deployment.nodes) await deployment.stop(node);
      deployment.start(1, { source, transport });
      deployment.start(2, { source, transport, checkout });
      assert.deepEqual(await current.call('count', 'note'), [ROWS, ROWS]);
      deployment.skipLogs();
      await deployment.until(async () => (await current.call('migrate')) === 'done', 'the migration');
      for (const client of [current, released]) {
        assert.deepEqual(await client.call('count', 'note'), [ROWS, ROWS]);
        assert.equal(await client.call('extra', 9000), 999_000);
      }
      await current.call('clear');
      for (const client of [current, released]) assert.deepEqual(await client.call('count', 'a'), [0, 0]);
      for (const node of deployment.nodes)
        assert.doesNotMatch(deployment.log(node), /diverged|differ|exceeds/);
    });
  });
});
