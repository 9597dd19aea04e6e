import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Http from '@coterie/http/client';
import type * as Sdk from '@coterie/sdk/define';
import { ROOT } from '@coterie/test-support';
import { Deployment, NAME, TOKEN, type StartOptions } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

/** The query `differences` compares each index with what a scan of the rows gives. */
const sourceOf = (nulls: string): string => `
import { defineEngine, table } from '@coterie/sdk/define';
const INDEXES = [
  [['tenant', 'paidAt'], (row) => row.paidAt != null || ${nulls === 'first'}],
  [['tenant', 'due'], (row) => row.due != null],
  [['contact.email'], () => true],
];
export const plugin = defineEngine({
  name: 'app',
  durable: true,
  tables: {
    invoices: table()
      .index('tenant', 'paidAt', { nulls: '${nulls}' })
      .index('tenant', 'due', { nulls: 'omit' })
      .unique('contact.email'),
  },
  commands: {
    put: ({ invoices }, rows) => rows.forEach(([key, row]) => (row ? invoices.set(key, row) : invoices.delete(key))),
    stamp: ({ invoices, now }, note) => [now, invoices.size, note],
  },
  queries: {
    get: ({ invoices }, key) => invoices.get(key),
    differences: ({ invoices }) =>
      INDEXES.flatMap(([fields, has]) => {
        const valuesOf = ([key, row]) => fields.map((path) => path.split('.').reduce((part, name) => part[name], row))
          .map((part) => (part == null ? '' : part instanceof Date ? part.toISOString() : part)).concat(key).join(' ');
        const expected = [...invoices].filter(([, row]) => has(row)).map(valuesOf).sort();
        const actual = [...invoices.by(...fields).range()].map(valuesOf);
        return String(actual) === String(expected) ? [] : [[fields, actual.length, expected.length]];
      }),
  },
});`;

const at = new Date(1_800_000_000_000);
/** Its keys are not sorted, and it has a repeated Date, a repeated text, and a character that devalue escapes. */
const NOTE = { text: '<b>', also: '<b>', from: at, until: at, cents: 5n, missing: undefined };

async function replace(deployment: Deployment, node: number, options: StartOptions): Promise<void> {
  await deployment.stop(node);
  deployment.start(node, options);
  await deployment.ready(node);
}

/** Has the local and remote clients of a checkout read a row on a node, and watch it with several equal live queries. */
async function readWith(checkout: string, deployment: Deployment, node: number): Promise<void> {
  const load = (name: string): Promise<unknown> =>
    import(pathToFileURL(createRequire(join(checkout, 'package.json')).resolve(name)).href);
  const { describeEngine, use } = (await load('@coterie/sdk/define')) as typeof Sdk;
  const { remote } = (await load('@coterie/http/client')) as typeof Http;
  const daemon = { runDir: deployment.runDir(node) };
  await using local = use(await describeEngine({ name: NAME }, daemon), daemon);
  await using distant = remote({
    engine: NAME,
    urls: [deployment.url(node)],
    token: TOKEN,
  });
  const loops = [local, local, local, distant, distant].map((client) =>
    (Reflect.get(client, 'get') as Sdk.Watchable).watch('watched'),
  );
  await Promise.all(loops.map((loop) => loop.next()));
  for (const tenant of ['first', 'second']) {
    const row = { tenant, paidAt: null, due: null, contact: { email: 'watched' } };
    await local.call('put', [['watched', row]]);
    for (const loop of loops) assert.deepEqual((await loop.next()).value, row);
    assert.deepEqual(await distant.withOptions({ linearizable: false }).call('get', 'watched'), row);
  }
  await local.call('put', [['watched', null]]);
}

describe('A ring with the previous release', function () {
  this.timeout(600_000);

  it('keeps each index equal to a rebuild, its idempotency keys valid and all clients working, in a rollout and a rollback', async () => {
    const released = { checkout: await releasedProject(), source: sourceOf('omit') };
    const current = { source: sourceOf('first') };
    await Deployment.of('member', current.source, async (deployment) => {
      let round = 0;
      async function writeAndCompare(): Promise<void> {
        for (const node of deployment.nodes) {
          round++;
          const rows = Array.from({ length: 60 }, (_, count) => {
            const number = (count * 7 + round * 11) % 150;
            const dateOr = (step: number): Date | null =>
              (count + round) % step === 0 ? null : new Date(+at + count + round);
            const row = {
              tenant: `t${number % 3}`,
              paidAt: dateOr(2),
              due: dateOr(3),
              contact: { email: `${number}.${round}` },
            };
            return [`k${number}`, count % 10 === 0 ? null : row];
          });
          await deployment.client(node).call('put', rows);
        }
        for (const node of deployment.nodes)
          assert.deepEqual(await deployment.client(node).call('differences'), []);
      }
      const stamp = (node: number, idempotencyKey: string, note: object = NOTE): Promise<unknown> =>
        deployment.client(node).withOptions({ idempotencyKey }).call('stamp', note);

      for (const node of deployment.nodes) await replace(deployment, node, released);
      await writeAndCompare();
      const stamped = await stamp(1, 'released');
      for (const node of deployment.nodes) {
        await replace(deployment, node, current);
        await writeAndCompare();
      }
      const reordered = Object.fromEntries(Object.entries(NOTE).reverse());
      assert.deepEqual(
        [await stamp(1, 'released'), await stamp(2, 'released', reordered)],
        [stamped, stamped],
      );
      const stampedAgain = await stamp(1, 'current');
      const row = (await deployment.client(1).call('get', `k${(7 + round * 11) % 150}`)) as object;
      await assert.rejects(deployment.client(2).call('put', [['duplicate', row]]), /must be unique/);
      for (const node of deployment.nodes) {
        await replace(deployment, node, released);
        await writeAndCompare();
      }
      assert.deepEqual(await stamp(3, 'current', reordered), stampedAgain);
      await replace(deployment, 1, current);
      await writeAndCompare();
      for (const checkout of [ROOT, released.checkout])
        for (const node of [1, 2]) await readWith(checkout, deployment, node);
    });
  });
});
