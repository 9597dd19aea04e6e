import assert from 'node:assert/strict';
import { checkDaemonOptions } from '@coterie/contract/client';
import { checkOptions } from '@coterie/contract/portable';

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
});
