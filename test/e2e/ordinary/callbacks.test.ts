import assert from 'node:assert/strict';
import { Project } from './project.js';

const ENGINES = `
import { definePlugin, Locks, Logger, provide, Timers, token } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
class List {
  rows = [1, 2, 3];
  filter(keep) { return this.rows.filter(keep); }
  async find(matches) { await null; return [{ name: 'Ada' }, { name: 'Bob' }].filter(matches); }
  add(row) { this.listener?.(row); }
  listen(listener) { this.listener = listener; }
  forEach(visit) { this.rows.forEach(visit); }
  async count(keep) { return (await Promise.all(this.rows.map(keep))).filter(Boolean).length; }
}
const Rows = token('Rows');
export const lists = definePlugin({ name: 'lists', provides: [provide(Rows, { useClass: List })] });
class Money { cents = 250; card = 'secret'; toJSON() { return this.cents; } }
class Declined extends Error {}
const CASES = {
  find: (rows) => rows.find((user) => user.deletedAt),
  instance: (rows) => rows.add(new Money()),
  withoutBraces: (rows) => rows.forEach((row) => [].push(row)),
  filter: (rows) => rows.filter((row) => row > 1),
  count: (rows) => rows.count((row) => row > 1),
  forEach(rows) {
    const seen = [];
    rows.forEach((row) => { seen.push(row); });
    return seen;
  },
  async builtIn(_, { locks, log, timers }) {
    log.warn('declined', { price: new Money(), error: Object.assign(new Declined('no'), { price: new Money() }) });
    await new Promise((resolve) => timers.timer(() => (resolve(), 1)).start(1));
    const price = await locks.request('price', () => new Money());
    const error = await locks.request('price', () => { throw new Declined(); }).catch((caught) => caught);
    return [price instanceof Money, error instanceof Declined];
  },
  withOptions: (_, { use }) => use(reports, { idempotencyKey: 'once' }).put('never', 1),
};
export const reports = defineEngine({
  name: 'reports',
  inject: { rows: Rows, locks: Locks, log: Logger, timers: Timers },
  tables: { results: table() },
  actions: {
    async listen({ rows }) {
      rows.listen((row) => [].push(row));
      rows.add(4);
      await new Promise(() => undefined);
    },
    async run(context, name) {
      await context.call('put', name, await (async () => CASES[name](context.rows, context))().catch((error) => error.code));
    },
  },
  maxAttempts: { listen: 1 },
  actionOptions: { listen: { onGiveUp: 'gaveUp' } },
  internal: { gaveUp: ({ results }, error) => void results.set('listen', /add braces/.test(error)) },
  commands: {
    start: ({ after }, name) => void after(0, name === 'listen' ? name : 'run', name),
    put: ({ results }, name, result) => void results.set(name, result),
  },
  queries: { result: ({ results }, name) => results.get(name) },
});`;

describe('An action that passes a callback to a service in its node', function () {
  this.timeout(120_000);
  let project: Project;

  beforeEach(() => void (project = new Project()));
  afterEach(() => project.remove());

  it('gets an error instead of all rows from "filter", and the right results otherwise', async () => {
    project.write('engines.mjs', ENGINES);
    const said = await project.member(`
      const client = member.use(engines.reports);
      for (const name of ['filter', 'find', 'instance', 'withoutBraces', 'listen', 'count', 'forEach', 'builtIn', 'withOptions']) {
        await client.start(name);
        for await (const result of client.result.watch(name))
          if (result !== undefined) { console.log('result:', JSON.stringify(result)); break; }
      }`);
    assert.deepEqual(said.match(/(?<=^result: ).*/gm), [
      ...Array<string>(4).fill('"COTERIE_E_SERVICE_VALUE"'),
      'true',
      '2',
      '[1,2,3]',
      '[true,true]',
      '"COTERIE_E_ARGUMENT"',
    ]);
    assert.match(said, /declined {"price":250,"error":{"price":250}}/);
  });
});
