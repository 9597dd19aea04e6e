import { engineConformance } from '@coterie/testkit';
import { __variable__ } from '__package__';

/** Checks that the nodes still agree after partitions, crashes, restarts and malformed input. */
describe('__name__ as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: __variable__,
    folder: new URL('..', import.meta.url),
    change: (client, n) => client.take(`key ${n}`, 1, 3_600_000),
  });
  for (const { title, run } of demands) it(title, run);
});
