import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

describe('The build', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-prune-'))));
  after(() => rmSync(folder, { recursive: true }));

  it('removes the output of deleted sources, and nothing else', async () => {
    const { prune } = (await import(pathToFileURL(join(ROOT, 'scripts/build/prune.mjs')).href)) as {
      prune(output: string): void;
    };
    const compiled = (name: string) => ['.d.ts', '.d.ts.map', '.js', '.js.map'].map((end) => name + end);
    const kept = ['generated.js', ...compiled('kept.test')];
    const output = [...kept, ...compiled('moved.test')].map((name) => `out/deep/${name}`);
    for (const path of ['src/deep/kept.test.ts', 'src/moved.test.ts', ...output]) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      const source = `../../src/deep/${basename(path, '.js.map')}.ts`;
      writeFileSync(join(folder, path), JSON.stringify({ sources: [source] }));
    }
    prune(join(folder, 'out'));
    assert.deepEqual(readdirSync(join(folder, 'out/deep')).sort(), kept);
  });
});
