import { engineConformance } from '@coterie/testkit';
import { Text, __Name__Engine } from '__package__';

/** Every engine with replicated state must pass these tests. */
describe('__name__ as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    folder: new URL('..', import.meta.url),
    engine: __Name__Engine,
    state: ({ board }) => board,
    change: (program, n) => program.request(0, Text, { text: `line ${n}` }),
    acknowledges: true,
  });
  for (const { title, run } of demands) it(title, run);
});
