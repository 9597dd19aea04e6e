import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { lazyObject } from '../dist/client/lazy-object.js';
import { started } from './defined-engines.js';
import { watching } from './desk.js';

describe('a view of a client', () => {
  const engine = defineEngine({
    name: 'views',
    tables: { rows: table<number>() },
    expose: { calls: ['who', 'sign'] },
    commands: { sign: ({ auth }) => auth?.id },
    queries: { who: ({ auth }) => auth?.id },
  });

  it('has the properties of the client, and keeps its options in a spread', async () => {
    const c = await started([engine], { nodes: 1 });
    const client = c.use(engine, 1);
    const view = () => client.withOptions({ auth: { id: 'ann' } });
    assert.deepEqual(Reflect.ownKeys(view()), Reflect.ownKeys(client));
    assert.deepEqual(Object.keys(view()).slice(0, 4), ['withOptions', 'sign', 'migrate', 'who']);
    const copy = { ...view() };
    assert.deepEqual([await copy.sign(), await copy.who(), await client.who()], ['ann', 'ann', undefined]);
    await watching(c, copy.who.watch())('ann');
    assert.equal(await view().withOptions({ timeout: 1000 }).who(), 'ann');
  });

  it('keeps the user if "auth" is a getter of the options', async () => {
    class Options {
      constructor(readonly timeout: number) {}

      get auth(): { id: string } {
        return { id: 'ann' };
      }
    }
    const c = await started([engine], { nodes: 1 });
    assert.equal(await c.use(engine, 1).withOptions(new Options(1000)).who(), 'ann');
  });
});

describe('an object with lazy properties', () => {
  let created: unknown[];
  const make = () =>
    lazyObject(new Set(['a', 'b']), (key) => (created.push(key), [key])) as Record<string, unknown>;
  beforeEach(() => (created = []));

  it('creates only the property that is read, and only once', () => {
    const object = make();
    assert.equal(object['a'], object['a']);
    assert.equal(object['then'], undefined);
    assert.deepEqual(created, ['a']);
  });

  it('behaves like a plain object in every other use', () => {
    const uses: ((object: Record<string, unknown>) => unknown)[] = [
      (object) => ['b' in object, 'c' in object],
      (object) => Object.hasOwn(object, 'b'),
      (object) => Object.entries(object),
      (object) => (object['a'] = 1),
      (object) => (object['c'] = 1),
      (object) => delete object['a'],
      (object) => Object.defineProperty(object, 'a', { value: 2 })['a'],
      (object) => Object.isFrozen(Object.freeze(object)),
      (object) => object['a'] === { ...object }['a'],
      (object) => (Object.create(object) as typeof object)['b'],
    ];
    const outcome = (use: (typeof uses)[0], object: Record<string, unknown>) => [
      use(object),
      object['a'],
      { ...object },
    ];
    for (const use of uses)
      assert.deepEqual(outcome(use, make()), outcome(use, { a: ['a'], b: ['b'] }), String(use));
  });
});
