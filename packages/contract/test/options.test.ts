import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { checkDaemonOptions } from '@coterie/contract/client';
import { checkOptions } from '@coterie/contract/portable';

async function warningsOf(check: () => unknown): Promise<string[]> {
  const warnings: string[] = [];
  const listener = ({ message }: Error): number => warnings.push(message);
  process.on('warning', listener);
  check();
  await setImmediate();
  process.off('warning', listener);
  return warnings;
}

describe('An unknown option of a client', () => {
  const check = (options: object): object =>
    checkOptions<{ soon?: boolean; ttl?: number }>(options, { soon: 'flag' }, false, ['ttl']);

  it('causes one warning that names the known options, and no error', async () => {
    const options = { timeout: 200 };
    assert.deepEqual(await warningsOf(() => check({ soon: true, ttl: 1, signal: undefined })), []);
    assert.deepEqual(await warningsOf(() => [1, 2].map(() => assert.equal(check(options), options))), [
      'Coterie ignores the unknown option "timeout". The known options include: soon, ttl, signal.',
    ]);
  });

  it('causes a warning in "connect" only if it is a known name in the wrong case', async () => {
    // Each client adds options of its own.
    assert.deepEqual(await warningsOf(() => checkDaemonOptions({ runDir: '/run', map: 'stats' })), []);
    const warnings = await warningsOf(() => checkDaemonOptions({ rundir: '/run' } as object));
    assert.match(warnings.join(), /option "rundir".* runDir/);
  });
});
