import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { LockManager } from '../dist/client/lock-manager.js';
import { Lock } from '../dist/client/lock.js';

describe('A request of the Web Locks API', () => {
  let lock: Lock;
  let events: string[];

  function request(callback: () => unknown, options: object = {}, outcome: unknown = lock): Promise<unknown> {
    const claim = async (name: string) => (name === 'a' ? outcome : void events.push('barrier'));
    return new LockManager({ claim } as never).request('a', options, callback);
  }

  beforeEach(() => {
    events = [];
    lock = new Lock({ release: async () => void events.push('release') }, 'a', 'exclusive', 1n);
  });

  it('settles when all nodes know of the release', async () =>
    assert.deepEqual([await request(() => 7), events], [7, ['release', 'barrier']]));

  it('rejects at once when its node stops, but keeps the lock until the callback has ended', async () => {
    let fail!: () => void;
    const work = new Promise((_, reject) => (fail = reject));
    await assert.rejects(
      request(() => (lock.recall(), work)),
      { name: 'AbortError' },
    );
    await turn();
    assert.deepEqual(events, []);
    fail();
    await turn();
    assert.deepEqual(events, ['release']);
  });

  it('does not run its callback with an unknown option, or if the lock was stolen before', async () => {
    await assert.rejects(request(assert.fail, { ifAvailible: true }), /ifAvailible/);
    await assert.rejects(request(assert.fail, {}, 'stolen'), { name: 'AbortError' });
  });

  it('does not run its callback if the lock is lost right after its grant', async () => {
    lock.lose('its node has no quorum');
    await assert.rejects(request(assert.fail), { name: 'AbortError', message: /no quorum/ });
  });

  it('runs its callback without a lock if none is available', async () => {
    const manager = new LockManager({ claim: async () => undefined } as never);
    assert.equal(await manager.request('a', { ifAvailable: true }, (held) => held), null);
  });
});
