import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const till = defineEngine({
  name: 'till',
  tables: { cash: table<number>() },
  commands: {
    time: ({ now }) => now,
    add(context, amount: number) {
      const sum = (context.cash.get('sum') ?? 0) + amount;
      if (sum < 0) throw new Error('too little');
      return context.cash.set('sum', sum).get('sum')!;
    },
  },
});

describe('an idempotency key with an expiry', function () {
  this.timeout(60_000);

  it('keeps a result and an error until then, and afterwards takes no memory and lets no copy run', async () => {
    const c = await started([till]);
    const client = c.use(till);
    await client.add(1);
    const idempotencyExpires = (await client.time()) + 5000;
    const add = (idempotencyKey: string, amount: number) =>
      c.use(till, 2).withOptions({ idempotencyKey, idempotencyExpires }).add(amount);
    const bytes = async () => (
      await c.run(2000),
      c.node(1).executive.database.get('stats.till.data.key_bytes')!.value
    );
    const before = await bytes();
    await assert.rejects(add('a', -2), /too little/);
    assert.deepEqual([await add('b', 4), await add('b', 4)], [5, 5]);
    await assert.rejects(add('a', -2), /too little/);
    await c.run(5000);
    assert.equal(await bytes(), before);
    await assert.rejects(add('b', 4), ({ now }: { now: number }) => now > idempotencyExpires);
    assert.equal(await client.add(0), 5);
  });
});
