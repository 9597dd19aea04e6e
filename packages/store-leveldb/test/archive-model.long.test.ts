import { checkHistory } from './archived-history.js';
import { temporaryFolders } from './folder.js';

describe('The archives of a simulated cluster', function () {
  this.timeout(300_000);
  const newFolder = temporaryFolders();

  for (const [seed, isShared] of [
    [1, true],
    [2, false],
  ] as const)
    it(`show each moment as a model has it, through all faults, in ${isShared ? 'one folder' : 'a folder for each node'}`, () =>
      checkHistory({ folder: newFolder(), seed, isShared }));
});
