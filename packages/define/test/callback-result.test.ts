import assert from 'node:assert/strict';
import { CallbackResult, resultNotAwaited, wasNeeded } from '../dist/workers/services/callback-result.js';
import { MethodCall } from '../dist/workers/services/method-call.js';

const CODE = { code: 'COTERIE_E_SERVICE_VALUE' };

describe('The result of a callback', () => {
  const resultOf = (value: unknown): CallbackResult => new CallbackResult((resolve) => resolve(value));

  it('counts as awaited as soon as a service awaits it or calls "then"', async () => {
    for (const use of [
      async (result: CallbackResult) => await result,
      (result: CallbackResult) => result.then(),
    ]) {
      const result = resultOf(1);
      assert.equal(result.isAwaited, false);
      const used = use(result);
      assert.deepEqual([result.isAwaited, await used], [true, 1]);
    }
  });

  it('does not count as awaited if only its rejection is watched', async () => {
    const result = new CallbackResult((_, reject) => reject(5));
    assert.deepEqual(
      [await new Promise((resolve) => result.onRejection(resolve)), result.isAwaited],
      [5, false],
    );
  });

  it('cannot be used as a number or as JSON', () => {
    assert.throws(() => Number(resultOf(1)), CODE);
    assert.throws(() => JSON.stringify(resultOf(1)), CODE);
    assert.equal(Reflect.get(resultNotAwaited(), 'code'), CODE.code);
  });

  it('was needed if it is an answer, or any value from which the method has made data', () => {
    const needed = (result: unknown): boolean[] => [wasNeeded(result, false), wasNeeded(result, true)];
    for (const result of [false, '', Object]) assert.deepEqual(needed(result), [true, true]);
    for (const result of [1, null, {}]) assert.deepEqual(needed(result), [false, true]);
    for (const result of [undefined, Promise.resolve()]) assert.deepEqual(needed(result), [false, false]);
  });

  it('was ignored by an async method if it is a boolean, not awaited, and among the first 1000', async () => {
    const isIgnored = (value: unknown, isAwaited = false, earlier = 0): Promise<boolean> => {
      const method = new MethodCall();
      for (const each of [...Array(earlier), value])
        method.called({ result: { isAwaited } as never, returned: Promise.resolve({ value: each }) });
      return method.hasIgnoredPredicate();
    };
    assert.deepEqual(await Promise.all([isIgnored(false), isIgnored(true, false, 999)]), [true, true]);
    assert.deepEqual(
      await Promise.all([isIgnored('a'), isIgnored(true, true), isIgnored(true, false, 1000)]),
      [false, false, false],
    );
  });
});
