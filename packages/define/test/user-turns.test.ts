import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const files = defineEngine({
  name: 'files',
  tables: { rows: table<string>() },
  expose: { calls: ['read'] },
  commands: {},
  queries: { read: (_, chars: number) => '.'.repeat(chars) },
});

describe('the large results of an end user', () => {
  it('take turns by bytes with other users, and have no limit without them', async () => {
    const c = await started([files]);
    const client = c.use(files);
    const user = (id: string): typeof client => client.withOptions({ auth: { id } });
    const readMs = async (reader: typeof client, count: number, chars: number): Promise<number> => {
      const began = c.wall;
      for (let left = count; left > 0; left--) await reader.read(chars);
      return c.wall - began;
    };
    assert.ok((await readMs(user('eve'), 8, 900_000)) < 100, 'alone');
    await user('ann').read(1);
    assert.ok((await readMs(user('eve'), 8, 900_000)) > 400, 'beside another user');
    const order: string[] = [];
    await Promise.all(['eve', 'ann'].map(async (id) => (await user(id).read(1), order.push(id))));
    assert.deepEqual(order, ['ann', 'eve']);
    assert.ok((await readMs(client, 8, 900_000)) < 100, 'a program');
  });
});
