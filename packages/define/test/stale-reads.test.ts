import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  durable: true,
  tables: { notes: table<string>() },
  commands: { put: ({ notes }, text: string) => notes.set('only', text) },
  queries: {
    get: ({ notes }) => notes.get('only'),
    endless: (): never => {
      for (;;);
    },
  },
  queryTimeout: { endless: 20 },
});

describe('a query beside a write that is not safe yet', () => {
  for (const staleReads of [true, false])
    it(staleReads ? 'reads the version before it at once' : 'waits for it by default', async () => {
      const c = await started([notes], { staleReads });
      const [writer, reader] = [c.use(notes, 1), c.use(notes, 2)];
      await writer.put('old');
      await c.run(100);
      for (const node of c.ids) c.disk(node).latency = 500;
      const order: unknown[] = [];
      const note = (what: string) => (value: unknown) => order.push([what, value]);
      void writer.put('new');
      void writer.get().then(note('own'));
      await c.run(100);
      void reader.withOptions({ linearizable: true }).get().then(note('linearizable'));
      void reader.get().then(note('plain'));
      await c.run(100);
      assert.deepEqual(order.splice(0), staleReads ? [['plain', 'old']] : []);
      await c.run(3000);
      assert.deepEqual(Object.fromEntries(order as [string, string][]), {
        own: 'new',
        linearizable: 'new',
        ...(!staleReads && { plain: 'new' }),
      });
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
