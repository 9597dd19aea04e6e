import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const cache = new WeakMap<object, unknown>();
/** Computes a value once for each context, as `memoize` of lodash does. */
function once<T>(context: object, compute: () => T): T {
  if (!cache.has(context)) cache.set(context, compute());
  return cache.get(context) as T;
}

const desk = defineEngine({
  name: 'desk',
  tables: { rows: table<string>() },
  expose: { calls: ['sign', 'who'] },
  internal: {
    note: (context, key: string) =>
      void context.rows.set(
        key,
        once(context, () => key),
      ),
  },
  commands: {
    sign: (context) => once(context, () => context.auth!.id),
    later: ({ after }, key: string) => void after(1, 'note', key),
  },
  queries: {
    who: (context) => once(context, () => context.auth!.id),
    all: ({ rows }) => [...rows.values()],
    isCached: (context) => once(context, () => 'first') === once(context, () => 'second'),
  },
  gone: (context) =>
    void context.rows.set(
      context.caller!,
      once(context, () => context.caller!),
    ),
});

describe('A cache that has the context as its key', () => {
  it('gives no user the value of another one', async () => {
    const c = await started([desk], { nodes: 1 });
    const client = c.use(desk);
    for (const id of ['ann', 'bob']) {
      const user = client.withOptions({ auth: { id } });
      const watched = user.who.watch().next();
      await c.run(1000);
      assert.deepEqual([await user.sign(), await user.who(), (await watched).value], [id, id, id]);
    }
  });

  it('gives each timer and each call of gone its own value', async () => {
    const c = await started([desk], { nodes: 1 });
    for (const key of ['a', 'b']) {
      const client = c.use(desk);
      await client.later(key);
      await client.close();
    }
    await c.run(1000);
    assert.equal(new Set(await c.use(desk).all()).size, 4);
  });

  it('keeps its value within one run', async () => {
    assert.equal(await (await started([desk], { nodes: 1 })).use(desk).isCached(), true);
  });
});
