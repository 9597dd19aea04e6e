import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  durable: true,
  tables: { notes: table<string, number>() },
  commands: { put: ({ notes }, key: number, text: string) => void notes.set(key, text) },
  queries: { get: ({ notes }, key: number) => notes.get(key) },
});

describe('an independent query', () => {
  it("overtakes its client's commands, and the queries that wait for them", async () => {
    const c = await started([notes]);
    const client = c.use(notes, 1);
    const independent = client.withOptions({ independent: true });
    await client.put(1, 'one');
    for (const node of c.ids) c.disk(node).latency = 500;
    const answered: string[] = [];
    const calls = [
      independent.put(2, 'two').then(() => answered.push('command')),
      client.get(1).then(() => answered.push('ordered')),
      // More than the client has in flight at a time.
      Promise.all(Array.from({ length: 100 }, () => independent.get(1))).then((texts) =>
        answered.push(`independent: ${[...new Set(texts)].join()}`),
      ),
    ];
    await Promise.all(calls);
    assert.deepEqual(answered, ['independent: one', 'command', 'ordered']);
  });

  it('sees every command that has been answered, while others are in flight', async () => {
    const c = await started([notes]);
    const client = c.use(notes, 1).withOptions({ independent: true });
    const request = async (key: number): Promise<void> => {
      for (let count = 0; count < 20; count++) {
        await client.put(key, `${count}`);
        assert.equal(await client.get(key), `${count}`);
      }
    };
    await Promise.all([1, 2, 3, 4].map(request));
  });
});
