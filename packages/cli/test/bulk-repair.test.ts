import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin } from '@coterie/sdk/define';
import { repairMatching } from '../dist/data/bulk-repair.js';

describe('A bulk repair that fails', () => {
  const lost = new CoterieError('COTERIE_E_CLIENT_LOST', 'lost');
  const refused = new CoterieError('COTERIE_E_CALL_INVALID', 'refused');

  /** Deletes 300 rows through a node that fails in a transaction, counted from 1, or for 0 during the search. */
  function repair(error: Error, failing: number): Promise<void> {
    let transactions = 0;
    const items = Array.from({ length: 300 }, (_, key) => ({ key, row: { v: 1 } }));
    const admin: Pick<EngineAdmin, 'rowType' | 'find' | 'amend'> = {
      rowType: async () => ({}),
      find: async () => (failing === 0 ? Promise.reject(error) : { items }),
      amend: async (_, keys) => (++transactions === failing ? Promise.reject(error) : keys.length),
    };
    const flags = { where: ['v=1'], yes: true };
    return repairMatching(admin as EngineAdmin, {
      table: 't',
      change: 'delete',
      flags,
      log: () => undefined,
    });
  }

  it('says what may have changed if its connection ends', async () => {
    await assert.rejects(repair(lost, 0), /lost\. Nothing was changed: .* again$/);
    await assert.rejects(repair(lost, 1), /lost\. Some rows may have been deleted: .* again$/);
    await assert.rejects(repair(lost, 2), /lost\. At least 200 rows deleted so far: .* again$/);
  });

  it('gives the exact number if the node refuses a transaction', async () => {
    for (const failing of [0, 1]) await assert.rejects(repair(refused, failing), { message: 'refused' });
    await assert.rejects(repair(refused, 2), /refused\. 200 rows deleted so far/);
  });
});
