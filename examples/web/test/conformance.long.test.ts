import { engineConformance } from '@coterie/testkit';
import { web } from '@acme/web';

describe('web as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: web,
    folder: new URL('..', import.meta.url),
    change: (client, n) => client.saveSession(`session ${n}`, '{}', 3_600_000, false),
  });
  for (const { title, run } of demands) it(title, run);
});
