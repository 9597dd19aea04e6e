import assert from 'node:assert/strict';
import { Project } from './project.js';

const ENGINES = `
import { definePlugin, provide, token } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
class List {
  rows = [1, 2, 3];
  filter(keep) { return this.rows.filter(keep); }
  forEach(visit) { this.rows.forEach(visit); }
  async count(keep) { return (await Promise.all(this.rows.map(keep))).filter(Boolean).length; }
}
const Rows = token('Rows');
export const lists = definePlugin({ name: 'lists', provides: [provide(Rows, { useClass: List })] });
const CASES = {
  filter: (rows) => rows.filter((row) => row > 1),
  count: (rows) => rows.count((row) => row > 1),
  forEach(rows) {
    const seen = [];
    rows.forEach((row) => seen.push(row));
    return seen;
  },
  withOptions: (_, use) => use(reports, { idempotencyKey: 'once' }).put('never', 1),
};
export const reports = defineEngine({
  name: 'reports',
  inject: { rows: Rows },
  tables: { results: table() },
  actions: {
    async run({ rows, call, use }, name) {
      await call('put', name, await (async () => CASES[name](rows, use))().catch((error) => error.code));
    },
  },
  commands: {
    start: ({ after }, name) => void after(0, 'run', name),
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
      for (const name of ['filter', 'count', 'forEach', 'withOptions']) {
        await client.start(name);
        for await (const result of client.result.watch(name))
          if (result !== undefined) { console.log('result:', JSON.stringify(result)); break; }
      }`);
    assert.deepEqual(said.match(/(?<=^result: ).*/gm), [
      '"COTERIE_E_SERVICE_VALUE"',
      '2',
      '[1,2,3]',
      '"COTERIE_E_ARGUMENT"',
    ]);
  });
});
