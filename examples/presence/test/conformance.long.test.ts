import { engineConformance } from '@coterie/testkit';
import { presence } from '@acme/presence';

describe('presence as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: presence,
    folder: new URL('..', import.meta.url),
    change: (client, n) => client.join(`user ${n}`),
  });
  for (const { title, run } of demands) it(title, run);
});
