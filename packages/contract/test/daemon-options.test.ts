import assert from 'node:assert/strict';
import { checkDaemonOptions } from '../dist/client/daemon-options.js';

describe('The options that select a daemon', () => {
  const REFUSED = { code: 'COTERIE_E_ARGUMENT' };
  const check = (options: unknown, own?: string[]): unknown => checkDaemonOptions(options as never, own);

  function memberWith(more: object = {}): object {
    const member = { nodeId: 1, open: () => undefined, ...more };
    Object.assign(member.open, { member });
    return member;
  }

  it('are refused unless they are an object with known options of the right types', () => {
    const options = { path: 'a', runDir: 'b', wait: 0, leases: true, map: 'own' };
    assert.equal(check(options, ['map']), options);
    for (const wrong of [options, '/run/a', null, Promise.resolve({}), { runDir: 1 }, { leases: 'no' }])
      assert.throws(() => check(wrong), REFUSED);
  });

  it('may be a member, or contain its fields, but no other unknown option', () => {
    const member = memberWith();
    assert.equal(check(member), member);
    assert.deepEqual(check({ ...member, wait: '5', map: 'own' }, ['map']), {
      ...member,
      wait: 5,
      map: 'own',
    });
    assert.throws(() => check({ ...member, nodeid: 1 }), REFUSED);
  });

  it('are checked even if a member has a field of the same name', () => {
    assert.throws(() => check({ ...memberWith({ runDir: 'a' }), runDir: 1 }), REFUSED);
  });
});
