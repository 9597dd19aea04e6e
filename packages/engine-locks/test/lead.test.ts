import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/sdk';
import { lead } from '../dist/client/lead.js';
import { Lock } from '../dist/client/lock.js';

const LOST = new CoterieError('COTERIE_E_CLIENT_LOST', 'the daemon has closed the connection');

/** Resolves with the number of terms, of which the first one throws. */
async function terms(error: Error, before: (lock: Lock) => unknown): Promise<number> {
  let count = 0;
  const acquire = (): Promise<Lock> =>
    Promise.resolve(new Lock({ release: () => Promise.resolve() }, 'all', 'exclusive', 1n));
  await lead(acquire, new AbortController().signal, {}, (_, lock) => {
    if (++count > 1) return;
    before(lock);
    throw error;
  });
  return count;
}

describe('a leader whose work throws', () => {
  const lose = (lock: Lock): void => lock.lose('the daemon is gone');

  it('stands again if its request was lost with the lock, or just before', async () => {
    assert.equal(await terms(LOST, lose), 2);
    assert.equal(await terms(LOST, (lock) => setTimeout(lose, 0, lock)), 2);
  });

  it('rejects with an error of its own, also after the loss of the lock', async () => {
    const own = new Error('no invoice', { cause: LOST });
    await assert.rejects(terms(own, lose), own);
  });

  it('rejects if another connection was lost, and the lock lasts', () =>
    assert.rejects(
      terms(LOST, () => undefined),
      LOST,
    ));
});
