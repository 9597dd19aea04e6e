import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { historyAt } from '../../dist/cli/source.js';
import { explain } from '../../dist/explain/explain.js';

/** Version 0.1.0 wrote these files, with reasons as text alone. Each folder is named after that version's verdict. */
const FILES = fileURLToPath(new URL('../../test/released', import.meta.url));

describe('History files without reason codes', () => {
  const blamed = { key: [2], configuration: [2], mtu: [2], operator: [2], late: [] };
  for (const [cause, nodes] of Object.entries(blamed)) {
    it(`get the verdict of the release that wrote them: ${cause}`, async () => {
      const [own, ...others] = await Promise.all(
        [1, 2, 3].map((id) => historyAt(`${FILES}/${cause}/node-${id}.jsonl`)),
      );
      const verdict = explain(own!, others);
      assert.deepEqual([verdict?.cause, verdict?.nodes], [cause, nodes]);
    });
  }
});
