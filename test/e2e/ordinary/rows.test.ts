import { Project } from './project.js';

const ENGINE = `
import { defineEngine, table } from 'coterie';
import { z } from 'zod';

const NEW_ACCOUNT = { credit: 10 };
const Link = z
  .object({ url: z.string().optional(), tags: z.array(z.string()).default([]) })
  .refine(({ url }) => new URL(url).protocol === 'https:');
const Payment = {
  type: 'object',
  properties: { cents: { type: 'integer' }, retries: { type: 'integer', default: 3 }, hook: { type: 'string' } },
  dependentRequired: { retries: ['hook'] },
};

export const shop = defineEngine({
  name: 'shop',
  tables: { rows: table(), links: table(Link), payments: table(Payment) },
  commands: {
    put: (tables, name, key, row) => void tables[name].set(key, row),
    checkOut({ rows }) {
      const cart = rows.get('cart');
      rows.set('order', { lines: cart.lines });
      rows.set('cart', { ...cart, lines: [] });
      for (const line of rows.get('order').lines) line.cents = 300;
    },
    revise({ rows }) {
      const page = rows.get('page');
      rows.set('history', page);
      rows.set('page', { ...page, version: 2 });
      rows.get('page').tags.push('new');
    },
    open({ rows }) {
      rows.set('ada', NEW_ACCOUNT);
      rows.get('ada').credit -= 3;
      rows.set('bo', { ...NEW_ACCOUNT });
    },
    charge: ({ payments }) => ++payments.get('p').cents,
  },
  queries: { get: ({ rows }, ...keys) => keys.map((key) => rows.get(key)) },
});`;

describe('An engine with ordinary rows', function () {
  this.timeout(120_000);
  let project: Project;

  before(() => {
    project = new Project();
    project.write('engines.mjs', ENGINE);
  });
  after(() => project.remove());

  it('keeps its rows apart from each other and from a constant', () =>
    project.member(`
      const shop = member.use(engines.shop);
      await shop.put('rows', 'cart', { lines: [{ item: 'tea' }] });
      await shop.put('rows', 'page', { version: 1, tags: [] });
      await Promise.all([shop.checkOut(), shop.revise(), shop.open()]);
      assert.deepEqual(await shop.get('cart', 'order', 'history', 'page', 'ada', 'bo'), [
        { lines: [] },
        { lines: [{ item: 'tea', cents: 300 }] },
        { version: 1, tags: [] },
        { version: 2, tags: ['new'] },
        { credit: 7 },
        { credit: 10 },
      ])`));

  it('accepts valid rows although the defaults of its schemas are not valid alone', () =>
    project.member(`
      const shop = member.use(engines.shop);
      await shop.put('links', 'l', { url: 'https://example.org', tags: [] });
      await shop.put('payments', 'p', { cents: 1 });
      assert.equal(await shop.charge(), 2)`));
});
