import assert from 'node:assert/strict';
import { defineEngine, type EngineDefinition } from '@coterie/sdk/define';
import { definePlugin, provide, token } from '@coterie/sdk';
import { definitionsOf, type LocalEngine } from '../dist/local-engines.js';

describe("The engines that a member's thread takes from a module", () => {
  const base = { durable: false, state: () => ({}), commands: {} } as const;
  const first = defineEngine({ ...base, name: 'shop' });
  const second = defineEngine({ ...base, name: 'shop', upgrade: { from: first, migrate: () => ({}) } });
  const bank = defineEngine({ ...base, name: 'bank' });
  const services = definePlugin({ provides: [provide(token<number>('Rate'), { useValue: 1 })] });
  const known = { first, second, bank, services };
  const KEY = Symbol.for('local-versions');

  before(() => Reflect.set(globalThis, KEY, known));
  after(() => Reflect.deleteProperty(globalThis, KEY));

  /** Returns the names in `known` of what a module with this code yields. */
  async function taken(exports: string, only?: unknown): Promise<(string | undefined)[]> {
    const code = `const { first, second, bank, services } = globalThis[Symbol.for('${KEY.description}')]; ${exports}`;
    const module = { url: `data:text/javascript,${encodeURIComponent(code)}`, only } as LocalEngine;
    const found = await definitionsOf([module]);
    return found.map((each) => Object.entries(known).find(([, one]) => one === each)?.[0]).sort();
  }
  const exactly = ({ name, wire }: EngineDefinition): object => ({ name, version: wire.max });

  it('are the latest version of each engine in any order, and the services', async () => {
    for (const order of ['first as a, second as b', 'second as a, first as b'])
      assert.deepEqual(await taken(`export { ${order}, bank, services }`), ['bank', 'second', 'services']);
    assert.deepEqual(await taken('export default { bank }'), ['bank']);
    await assert.rejects(taken('export const port = 1'), /exports no engine/);
  });

  it('are only the version that the program has passed to join, if it has passed a definition', async () => {
    const all = 'export { first, second, bank, services }';
    assert.deepEqual(await taken(all, exactly(first)), ['first']);
    assert.deepEqual(await taken(all, exactly(second)), ['second']);
    await assert.rejects(taken('export { second, bank }', exactly(first)), /shop, but does not export it/);
  });

  it('are refused if the module cannot be imported, or lacks the plugin that the program has passed', async () => {
    await assert.rejects(taken('throw new Error("broken")'), /failed: broken/);
    await assert.rejects(
      taken('export { bank }', 'the plugin'),
      /defines the plugin, but does not export it/,
    );
  });
});
