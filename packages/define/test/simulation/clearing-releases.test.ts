import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { started } from '../defined-engines.js';
import { contentsOf, fill, machineOf, storeOf, type Store } from '../passes-site.js';
import type { Row, Sdk } from '../schema-site.js';

const ROWS = 1500;
/** A row has three index entries, and an auxiliary key for the index with a path. */
const KEYS = 5 * ROWS;

const codeOf = (sdk: Sdk): Store => storeOf(sdk.table<Row>().unique('a').index('b').index('c.d'), sdk);

describe('clearing a large table beside the previous release', function () {
  this.timeout(900_000);
  let released: Sdk;
  before(async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    released = (await import(pathToFileURL(sdk).href)) as Sdk;
  });

  const cases = [...[0.9, 0.5, 0.35, 0.19].map((left) => ['this', left] as const), ['that', 0.5] as const];
  for (const [first, left] of cases)
    it(`leaves no key if a node of ${first} release fails with less than ${left} of them left`, async () => {
      const codes = [codeOf(current), codeOf(released)];
      const [begins, ends] = (first === 'this' ? codes : codes.reverse()) as [Store, Store];
      const c = await started((node) => [node === 1 ? begins : ends]);
      const client = c.use(begins, 1);
      await fill(client, ROWS);
      await c.run(1000);
      const contents = (node = 2): ReturnType<typeof contentsOf> => contentsOf(machineOf(c, ends, node));
      const before = contents();
      assert.equal(before.keys.length, KEYS + 1);
      // On a slow network, the test can see the state between two records.
      c.network.bandwidth = 2000;
      await client.reset();
      assert.ok(await c.runUntil(() => keysLeft() < left * KEYS));
      c.crash(1);
      assert.ok(keysLeft() > 1);
      c.network.bandwidth = Infinity;
      await c.run(10_000);
      for (const node of [2, 3])
        assert.deepEqual(
          [contents(node).keys.length, contents(node).uncountedBytes],
          [1, before.uncountedBytes],
        );
      const other = c.use(ends, 2);
      await other.fill(0, 10);
      assert.deepEqual(await Promise.all([other.size(), other.count('a'), other.count('c.d')]), [10, 10, 10]);

      function keysLeft(): number {
        return contents().keys.length;
      }
    });
});
