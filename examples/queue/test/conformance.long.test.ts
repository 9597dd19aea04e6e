import { engineConformance } from '@coterie/testkit';
import { queue } from '@acme/queue';

describe('queue as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: queue,
    folder: new URL('..', import.meta.url),
    change: (client, n) => (n % 3 === 0 ? client.take(500) : client.add(`job ${n}`)),
  });
  for (const { title, run } of demands) it(title, run);
});
