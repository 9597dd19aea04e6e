import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { occupy } from '../dist/tenancy.js';

describe('a run folder', () => {
  it('has one owner at a time, however many ask at once', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-tenancy-'));
    for (let count = 8; count > 0; count--) {
      const tenants = await Promise.all(Array.from({ length: count }, () => occupy(folder)));
      const owners = tenants.filter(({ role }) => role === 'owner');
      assert.equal(owners.length, 1);
      owners[0]!.release();
      await Promise.all(tenants.filter((tenant) => tenant.role === 'guest').map(({ vacant }) => vacant));
    }
    assert.deepEqual(readdirSync(folder), []);
    rmSync(folder, { recursive: true });
  });

  it('fails where no folder can be made', () => assert.rejects(occupy('/proc/nosuch/run')));
});
