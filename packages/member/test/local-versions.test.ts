import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { defineEngine, type EngineDefinition } from '@coterie/sdk/define';
import { definePlugin, provide, token } from '@coterie/sdk';
import { definitionsOf, localEnginesOf, type LocalEngine } from '../dist/local-engines.js';

describe("The engines that a member's thread takes from a module", () => {
  const base = { tables: {}, commands: {} } as const;
  const first = defineEngine({ ...base, name: 'shop' });
  const second = defineEngine({ ...base, name: 'shop', version: 2 });
  const bank = defineEngine({ ...base, name: 'bank' });
  const services = definePlugin({ provides: [provide(token<number>('Rate'), { useValue: 1 })] });
  const twin = defineEngine({ ...base, name: 'bank' });
  const known = { first, second, bank, twin, services };
  const KEY = Symbol.for('local-versions');

  before(() => Reflect.set(globalThis, KEY, known));
  after(() => Reflect.deleteProperty(globalThis, KEY));

  /** Returns the names in `known` of what a module with this code yields. */
  async function taken(exports: string, only?: unknown): Promise<(string | undefined)[]> {
    const code = `const { first, second, bank, twin, services } = globalThis[Symbol.for('${KEY.description}')]; ${exports}`;
    const module = { url: `data:text/javascript,${encodeURIComponent(code)}`, only } as LocalEngine;
    const found = await definitionsOf([module]);
    return found.map((each) => Object.entries(known).find(([, one]) => one === each)?.[0]).sort();
  }
  const exactly = (engine: EngineDefinition): unknown =>
    Reflect.get(localEnginesOf({ engines: [engine] })[0]!, 'only');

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

  it('are the definition that the program has passed, if another one has the same name and version', async () => {
    for (const order of ['bank as a, twin as b', 'twin as a, bank as b']) {
      assert.deepEqual(await taken(`export { ${order} }`, exactly(bank)), ['bank']);
      assert.deepEqual(await taken(`export { ${order} }`, exactly(twin)), ['twin']);
      await assert.rejects(taken(`export { ${order} }`), /more than one definition of the engine bank/);
    }
    await assert.rejects(taken('export { bank }', exactly(twin)), /bank, but does not export it/);
    assert.deepEqual(await taken('export { bank, bank as plugin }; export default bank'), ['bank']);
  });

  describe('if that module has a factory', () => {
    const FACTORY = `
      import { defineEngine } from '${import.meta.resolve('@coterie/sdk/define')}';
      export const make = () => defineEngine({ name: 'till', tables: {}, commands: {} });`;
    let folder: string;
    beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-versions-'))));
    afterEach(() => rmSync(folder, { recursive: true }));

    async function evaluated(path: string, code: string): Promise<Record<string, EngineDefinition>> {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), code);
      return (await import(pathToFileURL(join(folder, path)).href)) as Record<string, EngineDefinition>;
    }
    const inThread = (engine: EngineDefinition) => definitionsOf(localEnginesOf({ engines: [engine] }));
    const calling = (url: string): string => `import { make } from '${url}'; export const own = make();`;

    it('are refused if another module has called the factory, unless that module is a loader', async () => {
      const { till } = await evaluated('till.mjs', `${FACTORY} export const till = make();`);
      assert.deepEqual(await inThread(till!), [till]);
      const { own } = await evaluated('program.mjs', calling('./till.mjs'));
      await assert.rejects(inThread(own!), /till, but does not export it/);
      const loaded = await evaluated('node_modules/loader.mjs', calling('../till.mjs'));
      assert.equal((await inThread(loaded['own']!))[0], till);
    });

    it('are refused if a top-level await makes two definitions indistinguishable', async () => {
      const code = `${FACTORY} export const a = make(); await new Promise(setImmediate); export const b = make();`;
      await assert.rejects(inThread((await evaluated('till.mjs', code))['a']!), /more than one definition/);
    });
  });

  it('are refused if the module cannot be imported, or lacks the plugin that the program has passed', async () => {
    await assert.rejects(taken('throw new Error("broken")'), /failed: broken/);
    await assert.rejects(
      taken('export { bank }', 'the plugin'),
      /defines the plugin, but does not export it/,
    );
  });
});
