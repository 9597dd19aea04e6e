import { LocksEngine } from '@coterie/engine-locks';
import { Claim, LockRequest, Mode } from '@coterie/engine-locks/messages';
import { engineConformance } from '@coterie/testkit';

describe('engine-locks as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    folder: new URL('..', import.meta.url),
    engine: LocksEngine,
    state: ({ table }) => table.snapshot(),
    change: (program, n) => {
      const claim = { number: 1, signal: 0n, mode: Mode.exclusive, flags: 0, name: `lock ${n % 5}` };
      program.request(LockRequest.claim, Claim, claim);
    },
  });
  for (const { title, run } of demands) it(title, run);
});
