import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Logger, token } from '@coterie/contract';
import { LocalAttempt } from '../dist/workers/actions/attempt.js';
import { PoolBench, restoreChildren } from './fake-children.js';

type Name = 'mailer' | 'log';

/** Starts a job that uses these services in turn, which its module has kept from an earlier job. */
async function using(names: readonly Name[]) {
  const Owner = { child: () => ({ get: () => ({ send: () => undefined }), end: () => undefined }) };
  const b = new PoolBench({
    hasCode: false,
    ports: { Owner },
    inject: { mailer: token('Mailer'), log: Logger },
  });
  let kept!: Record<Name, { send(): void }>;
  let finish!: () => void;
  b.work = ({ mailer, log }) => void (kept = { mailer, log } as typeof kept);
  b.submit('earlier');
  await turn();
  b.run(1);
  b.work = () => {
    for (const name of names) kept[name].send();
    return new Promise<void>((resolve) => (finish = resolve));
  };
  const attempt = b.submit('later');
  await turn();
  return { b, attempt, finish: () => (finish(), turn().then(() => b.run(1))) };
}

describe('An attempt that uses services from an earlier attempt', () => {
  afterEach(restoreChildren);

  for (const [names, hasSignal] of [
    [['mailer', 'log'], true],
    [['log', 'mailer'], true],
    [['log', 'log'], false],
  ] as const) {
    it(`has ${hasSignal ? 'a' : 'no'} signal after it has called ${names.join(' and ')}`, async () => {
      const { b, finish } = await using(names);
      await finish();
      assert.deepEqual(b.ended.at(-1), ['later', { kind: 'completed', hasSignal }]);
    });

    it(`${hasSignal ? 'loses' : 'keeps'} its calls at a timeout after it has called ${names.join(' and ')}`, async () => {
      const { b, attempt } = await using(names);
      const abort = mock.method(LocalAttempt.prototype, 'abort');
      b.pool.abort(attempt, 'timeout', true);
      assert.deepEqual(abort.mock.calls[0]?.arguments, ['timeout', !hasSignal]);
    });
  }
});
