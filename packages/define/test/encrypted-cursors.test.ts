import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Peers } from '../dist/ring/peers.js';
import { asUser, EXPIRED, filled, KEYS, people, plainCursorOf, textOf } from './paged-people.js';

describe('The cursor that a client receives', () => {
  it('hides its key and leads to the next page, whereas a forged one fails, with or without auth', async () => {
    const { c } = await filled({ nodes: 1 });
    for (const client of [asUser(c), c.use(people)]) {
      const { next } = await client.page();
      assert.doesNotMatch(textOf(next), /example/);
      assert.equal((await client.page(next)).key, KEYS[1]);
      await assert.rejects(client.page(plainCursorOf(KEYS[0])), EXPIRED);
    }
  });

  it('is announced as readable, without which a node of 0.1.11 would turn encryption off', async () => {
    const announce = mock.method(Peers.prototype, 'announce');
    await filled().finally(() => announce.mock.restore());
    const { codes } = announce.mock.calls.at(-1)!.this as Peers;
    assert.deepEqual(
      codes.map(({ readsEncryptedCursors }) => readsEncryptedCursors),
      [true, true, true],
    );
  });
});
