import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  durable: true,
  tables: { notes: table<string>() },
  commands: { put: ({ notes }, key: string, text: string) => void notes.set(key, text) },
  queries: { get: ({ notes }, key: string) => notes.get(key) },
});
const STALL_MS = 2500;
const COUNT = 100;

for (const options of [{}, { independent: true }, { linearizable: true }])
  describe(`queries that wait for stalled disks, with ${JSON.stringify(options)}`, () => {
    async function stalled() {
      const c = await started([notes]);
      const client = c.use(notes, 2).withOptions({ timeout: 60_000 });
      const writer = c.use(notes, 1).withOptions({ timeout: 60_000 });
      await Promise.all([writer.put('hot', 'old'), client.put('cold', 'old')]);
      await c.run(100);
      for (const node of c.ids) c.disk(node).latency = STALL_MS;
      void writer.put('hot', 'new');
      await c.run(100);
      const texts: unknown[] = [];
      const calls = Array.from({ length: COUNT }, async () =>
        texts.push(await client.withOptions(options).get('hot')),
      );
      return { c, client, writer, texts, calls };
    }

    it('delay no other query of their client, and each waits only once', async () => {
      const { c, client, writer, texts } = await stalled();
      let cold: unknown;
      void client.get('cold').then((text) => (cold = text));
      await c.run(STALL_MS / 5);
      assert.deepEqual([cold, texts], ['old', []]);
      for (let waited = 0; waited < 2 * STALL_MS; waited += 500) {
        void writer.put('hot', 'new').catch(() => undefined);
        await c.run(500);
      }
      assert.deepEqual(texts, Array(COUNT).fill('new'));
    });

    it('see the write after their node has restarted', async () => {
      const { c, texts, calls } = await stalled();
      await c.run(100);
      for (const node of c.ids) c.disk(node).latency = 1;
      c.kill(2);
      await c.run(2 * STALL_MS);
      c.restart(2);
      await Promise.all(calls);
      assert.deepEqual(texts, Array(COUNT).fill('new'));
    });
  });
