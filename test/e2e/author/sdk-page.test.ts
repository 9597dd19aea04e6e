import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { manifestSchema, validateManifest } from '@coterie/sdk/manifest';
import { ROOT } from '@coterie/test-support';
import { Workshop } from '@coterie/test-support/projects/workshop';

/** The options of generated projects. */
const compilerOptions = {
  target: 'ES2022',
  lib: ['ES2023', 'ESNext.Disposable'],
  module: 'NodeNext',
  strict: true,
  noUncheckedIndexedAccess: true,
  verbatimModuleSyntax: true,
  experimentalDecorators: true,
  types: ['node'],
  skipLibCheck: true,
  noEmit: true,
};

describe('The reference of the SDK', function () {
  this.timeout(60_000);
  const page = ['docs/reference/sdk.md', 'docs/reference/sdk-state.md', 'docs/reference/sdk-low-level.md']
    .map((path) => readFileSync(join(ROOT, path), 'utf8'))
    .join('\n');

  it('has a valid manifest, and explains every key of a manifest', () => {
    const [, manifest] = /^```json\n"coterie": (\{[^]*?\n\})\n```/m.exec(page)!;
    const checked = validateManifest(JSON.parse(manifest!));
    assert.ok('manifest' in checked, JSON.stringify(checked));
    const explained = Array.from(page.matchAll(/^\| (`.*?`) +\|/gm), ([, keys]) => keys!).join();
    for (const key of Object.keys(manifestSchema.properties))
      assert.match(explained, new RegExp(`\`${key}[\`.]`));
  });

  it('has snippets that compile', () => {
    const workshop = new Workshop();
    try {
      const { folder } = workshop;
      for (const [, path, block] of page.matchAll(/^```ts\n\/\/ (\S+)\n([^]*?)^```$/gm))
        writeFileSync(join(folder, path!), block!);
      writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
      writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
      workshop.run(folder, 'tsc');
    } finally {
      workshop.remove();
    }
  });
});
