import * as sdk from '@coterie/sdk/define';
import { FAULTS, ModelledHistory } from './undo-model.js';

describe('coterie changes and coterie undo in seeded histories', function () {
  this.timeout(300_000);

  for (const seed of [1, 2])
    it(`match a model through ${FAULTS.join(', ')}, with the seed ${seed}`, async () => {
      const history = await ModelledHistory.start([sdk, sdk, sdk], seed);
      await history.run().finally(() => history.site.stop());
    });
});
