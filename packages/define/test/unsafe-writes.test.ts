import assert from 'node:assert/strict';
import { attempt } from '@coterie/sdk';
import { defineEngine, table, type EngineClient } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  durable: true,
  tables: { notes: table<{ text: string }, number>().index('text') },
  commands: {
    put: ({ notes }, key: number, text: string) => void notes.set(key, { text }),
    remove: ({ notes }, key: number) => void notes.delete(key),
  },
  queries: {
    get: ({ notes }, key: number) => notes.get(key)?.text,
    /** Hides any error. */
    careless: ({ notes }, key: number) => attempt(() => notes.get(key)!.text),
    keys: ({ notes }, range: { gte?: number; lte?: number; limit?: number; reverse?: boolean }) =>
      [...notes.keys(range)].join(),
    find: ({ notes }, text: string) => [...notes.by('text').all(text)].map(([key]) => key).join(),
    size: ({ notes }) => notes.size,
    endless: (): never => {
      for (;;);
    },
  },
  queryTimeout: { endless: 20 },
});

type Read = (client: EngineClient<typeof notes>) => Promise<unknown>;

/** Rows 10 to 50 are safe. The change of row 20, the new row 35 and the deletion of row 50 are not yet. */
const AT_ONCE: readonly (readonly [Read, unknown])[] = [
  [(client) => client.get(10), 'old'],
  [(client) => client.get(21), undefined],
  [(client) => client.keys({ limit: 1 }), '10'],
  [(client) => client.keys({ gte: 21, lte: 34 }), '30'],
  [(client) => client.keys({ lte: 45, reverse: true, limit: 1 }), '40'],
  [(client) => client.find('other'), ''],
];
const WAITING: readonly (readonly [Read, unknown])[] = [
  [(client) => client.get(20), 'new'],
  [(client) => client.careless(35), 'new'],
  [(client) => client.get(50), undefined],
  [(client) => client.keys({ gte: 31, lte: 39 }), '35'],
  [(client) => client.keys({ gte: 31, limit: 1 }), '35'],
  [(client) => client.keys({ reverse: true, limit: 1 }), '40'],
  [(client) => client.find('new'), '20,35'],
  [(client) => client.size(), 5],
  [(client) => client.withOptions({ linearizable: true }).get(10), 'old'],
];

describe('a query beside writes that are not safe yet', () => {
  it('waits only if it reads what they change', async () => {
    const c = await started([notes]);
    const writer = c.use(notes, 1);
    for (const key of [10, 20, 30, 40, 50]) await writer.put(key, 'old');
    await c.run(100);
    for (const node of c.ids) c.disk(node).latency = 500;
    void Promise.all([writer.put(20, 'new'), writer.put(35, 'new'), writer.remove(50)]);
    await c.run(100);
    const cases = [...AT_ONCE, ...WAITING];
    const results: unknown[] = cases.map(() => 'waits');
    cases.forEach(([read], at) => void read(c.use(notes, 2)).then((result) => (results[at] = result)));
    await c.run(100);
    assert.deepEqual(results, [...AT_ONCE.map(([, result]) => result), ...WAITING.map(() => 'waits')]);
    // Later writes of the same row must not make a query wait again.
    for (let count = 0; count < 10; count++) {
      void c.use(notes, 3).put(20, 'new');
      await c.run(200);
    }
    assert.deepEqual(
      results,
      cases.map(([, result]) => result),
    );
  });
});

describe('the queryTimeout of a definition', () => {
  it('limits its query in a simulated cluster too', async () => {
    const c = await started([notes]);
    await assert.rejects(c.use(notes).endless(), {
      code: 'COTERIE_E_CALL_TIME_LIMIT',
      message: /after 20 ms/,
    });
  });

  it('is refused for a command, as a bare number, and beyond ten minutes', () => {
    const spec = { name: 'wrong', tables: {}, commands: { put: () => 0 }, queries: { get: () => 0 } };
    const cases = [
      [{ put: 1000 }, /no query/],
      [5000, /by name/],
      [{ get: 1e6 }, /600,000/],
    ] as const;
    for (const [queryTimeout, message] of cases)
      assert.throws(() => defineEngine({ ...spec, queryTimeout } as never), message);
  });
});
