import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { importVersion } from '../dist/definition/source.js';

describe('The definition that a thread for queries or a process for actions imports', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-source-'))));
  after(() => {
    rmSync(folder, { recursive: true });
    Reflect.deleteProperty(globalThis, Symbol.for('@coterie/sdk/defined@1'));
  });

  function written(file: string, code: string): string {
    writeFileSync(join(folder, file), code);
    return pathToFileURL(join(folder, file)).href;
  }

  it("is the node's own, although its modules define others with the same name", async () => {
    const factory = written(
      'factory.mjs',
      `import { defineEngine } from '${import.meta.resolve('@coterie/sdk/define')}';
      export const make = (mode) => defineEngine({ name: 'shop', settings: { mode }, tables: {}, commands: {} });
      export const [live, trial] = [make('live'), make('trial')];`,
    );
    const caller = written('caller.mjs', "import { make } from './factory.mjs'; make('custom');");
    const modeOf = async (source: { modules: string[]; ordinal?: number }): Promise<unknown> =>
      (await importVersion({ name: 'shop', version: 1, ...source }))?.spec.settings?.['mode'];
    assert.equal(await modeOf({ modules: [factory, caller] }), 'custom');
    assert.equal(await modeOf({ modules: [factory] }), 'live');
    assert.equal(await modeOf({ modules: [factory], ordinal: 1 }), 'trial');
    assert.equal(await modeOf({ modules: [factory], ordinal: 2 }), undefined);
  });
});
