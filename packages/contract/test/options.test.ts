import assert from 'node:assert/strict';
import { checkDaemonOptions } from '@coterie/contract/client';
import { checkOptions, refuseUnknownOptions } from '@coterie/contract/portable';

const refusalOf = (name: string) => ({
  name: 'TypeError',
  code: 'COTERIE_E_ARGUMENT',
  message: new RegExp(`^the option "${name}" is not one of `),
  mayHaveTakenEffect: false,
});

describe('The options of a client', () => {
  const check = (options: object): object =>
    checkOptions<{ soon?: boolean; ttl?: number }>(options, { soon: 'flag' }, false, ['ttl']);

  it('are returned if all of them are known', () => {
    const options = { soon: true, ttl: undefined };
    assert.equal(check(options), options);
  });

  it('are refused with the list of the known options if one is unknown', () => {
    assert.throws(() => check({ soon: true, timeout: 200 }), {
      message: 'the option "timeout" is not one of soon, ttl',
    });
  });

  for (const name of ['Soon', 'soon ', 'so', 'signal', 'toString'])
    it(`are refused with "${name}", even if its value is undefined or inherited`, () => {
      assert.throws(() => check({ [name]: undefined }), refusalOf(name));
      assert.throws(() => check(Object.create({ [name]: true }) as object), refusalOf(name));
    });

  it('may contain the options that the client adds to the address of a daemon', () => {
    const options = { runDir: '/run', map: 'stats' };
    assert.equal(checkDaemonOptions(options, ['map']), options);
    assert.throws(() => checkDaemonOptions(options), refusalOf('map'));
    assert.throws(() => checkDaemonOptions({ rundir: '/run' } as object), refusalOf('rundir'));
  });

  it('are refused with the advice of the caller, and may be any of the known ones', () => {
    refuseUnknownOptions({ a: 1, b: 2 }, ['b', 'a']);
    assert.throws(() => refuseUnknownOptions({ a: 1, c: 2 }, ['a'], 'Use a.'), {
      message: /"c" .* a\. Use a\.$/,
    });
    assert.throws(() => checkOptions({ a: 1 }), { message: /is not one of $/ });
  });

  it('may be the index that `map` passes only if the method can be a callback', () => {
    assert.deepEqual(checkOptions<object>(1 as never, {}, true), {});
    assert.throws(() => checkOptions(1 as never), { message: 'options: expected an object, got 1' });
    assert.throws(() => checkOptions({ a: 1 }, {}, true), refusalOf('a'));
  });

  it('have their values checked unless they are null, and a numeric string converted in a copy', () => {
    const kinds = { ttl: 'number', name: 'string' } as const;
    const given = { ttl: '5', name: null };
    assert.deepEqual([checkOptions(given, kinds), given.ttl], [{ ttl: 5, name: null }, '5']);
    assert.throws(() => checkOptions({ ttl: 'soon' }, kinds as object), {
      message: /^ttl: expected a number/,
    });
  });
});
