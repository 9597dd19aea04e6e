import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { electPrimary } from '../dist/primary-election.js';

describe('a run folder', () => {
  it('has one primary at a time, however many ask at once', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-election-'));
    for (let count = 8; count > 0; count--) {
      const elections = await Promise.all(Array.from({ length: count }, () => electPrimary(folder)));
      const primaries = elections.filter(({ role }) => role === 'primary');
      assert.equal(primaries.length, 1);
      primaries[0]!.release();
      await Promise.all(
        elections.filter((election) => election.role === 'secondary').map(({ primaryGone }) => primaryGone),
      );
    }
    assert.deepEqual(readdirSync(folder), []);
    rmSync(folder, { recursive: true });
  });

  it('fails where no folder can be made', () => assert.rejects(electPrimary('/proc/nosuch/run')));
});
