import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageFiles } from '../../dist/adapters/package-files.js';
import { readPackageJson } from '../../dist/plugins/installed.js';

describe('A package.json on disk', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-package-'))));
  after(() => rmSync(folder, { recursive: true }));

  it('may have a byte order mark or an author in Latin-1, as for npm', () => {
    const text = '{"name":"shop","author":"J\u00fcrgen"}';
    for (const bytes of [Buffer.from(`\ufeff${text}`), Buffer.from(text, 'latin1')]) {
      writeFileSync(join(folder, 'package.json'), bytes);
      assert.equal(readPackageJson(folder, packageFiles)?.name, 'shop');
    }
  });
});
