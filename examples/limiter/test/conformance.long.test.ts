import { engineConformance } from '@coterie/testkit';
import { limiter } from '@acme/limiter';

describe('limiter as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: limiter,
    folder: new URL('..', import.meta.url),
    change: (client, n) => client.take(`key ${n}`, 1, 3_600_000),
  });
  for (const { title, run } of demands) it(title, run);
});
