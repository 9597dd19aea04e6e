import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { releasedProject } from '@coterie/test-support/projects/released';
import { checkHistory, type Sdk } from '../archived-history.js';
import { temporaryFolders } from '../folder.js';

describe('The archives in a ring with a node of the previous release', function () {
  this.timeout(900_000);
  const newFolder = temporaryFolders();
  let released: Sdk;
  before(async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    released = (await import(pathToFileURL(sdk).href)) as Sdk;
  });

  it('show each moment as a model has it, through all faults', () =>
    checkHistory({ folder: newFolder(), seed: 3, isShared: false, released }));
});
