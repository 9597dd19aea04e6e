import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { started } from '../defined-engines.js';
import { storeOf, type Store } from '../passes-site.js';
import type { Row, Sdk } from '../schema-site.js';

const NODES = [1, 2, 3];

const codeOf = (sdk: Sdk): Store => storeOf(sdk.table<Row>(), sdk);

describe('writes to a new engine beside the previous release', function () {
  this.timeout(900_000);
  let released: Sdk;
  before(async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    released = (await import(pathToFileURL(sdk).href)) as Sdk;
  });

  // A node that is alone with its release needs the disk report of the other release for a majority.
  for (const release of ['this', 'that'])
    for (const alone of NODES)
      it(`are acknowledged if only node ${alone} has ${release} release`, async () => {
        const codes = [codeOf(current), codeOf(released)];
        const [own, others] = (release === 'this' ? codes : codes.reverse()) as [Store, Store];
        const c = await started((node) => [node === alone ? own : others]);
        const client = c.use(own, alone);
        for (let key = 0; key < 3; key++) await client.fill(key, 1);
        assert.equal(await client.size(), 3);
      });
});
