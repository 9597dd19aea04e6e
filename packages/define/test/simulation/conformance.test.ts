import assert from 'node:assert/strict';
import { engineConformance } from '@coterie/testkit';
import { ledger } from '../defined-engines.js';

describe('the conformance of a defined engine', function () {
  this.timeout(120_000);

  for (const { title, run } of engineConformance({
    definition: ledger,
    change: (client, n) => client.add(`${n}`),
  }))
    it(title, run);

  it('fails with what a change throws', async () => {
    const [first] = engineConformance({ definition: ledger, change: (client) => client.fail('luck') });
    await assert.rejects(first!.run(), { message: 'no luck' });
  });
});
