import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { ROOT } from '@coterie/test-support';
import { documentedImports } from './documented-imports.js';

describe('The package coterie', () => {
  it('exports everything that the docs import', () => {
    const input = documentedImports();
    assert.match(input, /from 'coterie\/testkit'/);
    execFileSync(process.execPath, ['--input-type=module'], { cwd: ROOT, input, stdio: 'pipe' });
  });
});
