import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { FAULTS, ModelledHistory, type Sdk } from '../undo-model.js';

describe('coterie changes and coterie undo in a ring with the previous release', function () {
  this.timeout(900_000);

  it(`match a model through ${FAULTS.join(', ')}`, async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    const released = (await import(pathToFileURL(sdk).href)) as Sdk;
    const history = await ModelledHistory.start([current, current, released], 3);
    await history.run().finally(() => history.site.stop());
  });
});
