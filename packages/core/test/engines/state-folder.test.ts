import assert from 'node:assert/strict';
import type { Storage } from '@coterie/contract';
import { claimFolder } from '../../dist/engines/state-folder.js';

describe('The folder of an engine', () => {
  const [STORE, OWNER] = ['shop_1.store', 'shop_1.owner'];
  const ownerOf = (cluster: unknown, node: unknown): string => `${JSON.stringify({ cluster, node })}\n`;
  const foreign = (message: RegExp) => ({ code: 'COTERIE_E_STATE_FOREIGN', message });

  /** Claims it for node 1 of the cluster `east`, and returns what was saved. */
  async function claim(files: Record<string, string>, hasStore = true, more: Partial<Storage> = {}) {
    const saved: string[] = [];
    const storage: Storage = {
      folder: '/state',
      list: () => Object.keys(files),
      read: (name) => (name in files ? Buffer.from(files[name]!) : undefined),
      write: () => assert.fail(),
      save: async (name, bytes) => void saved.push(name, Buffer.from(bytes).toString()),
      ...more,
    };
    await claimFolder(storage, 'shop', 1, 'east', hasStore);
    return saved;
  }

  it('gets the name of its owner once, and only for a durable engine', async () => {
    const named = [OWNER, ownerOf('east', 1)];
    assert.deepEqual(await claim({ 'news_2.store': '' }), named);
    assert.deepEqual(await claim({}, true, { list: undefined as never }), named);
    assert.deepEqual(await claim({ [STORE]: '', [OWNER]: ownerOf('east', 1) }), []);
    assert.deepEqual(await claim({}, false), []);
  });

  it('is refused if its store belongs to another cluster or node', async () => {
    await assert.rejects(
      claim({ [STORE]: '', [OWNER]: ownerOf('west', 1) }),
      foreign(/^shop_1.store in \/state belongs to node 1 of the cluster "west".* move shop_1\.\* out/),
    );
    await assert.rejects(claim({ [STORE]: '', [OWNER]: ownerOf('east', 2) }), foreign(/to node 2 of/));
    await assert.rejects(claim({ 'shop_2.store': '' }), foreign(/to node 2, and this is node 1/));
  });

  it('gets a new owner if the former one has no store, or its file is damaged', async () => {
    assert.equal((await claim({ [OWNER]: ownerOf('west', 1) })).length, 2);
    for (const text of ['{', ownerOf('west', '1'), ownerOf(7, 1)])
      assert.equal((await claim({ [STORE]: '', [OWNER]: text })).length, 2);
  });

  it("may contain another node's store if this node has used it before, or has a store to load", async () => {
    for (const file of [STORE, OWNER, 'shop_1.standing', 'shop.store'])
      await assert.doesNotReject(claim({ 'shop_2.store': '', [file]: '' }));
  });

  it('is refused if a store in it would be ignored', async () => {
    await assert.rejects(claim({ [STORE]: '' }, false), foreign(/Make the engine durable/));
    await assert.rejects(claim({ 'shop.store': '' }, false), foreign(/move shop.store out/));
    await assert.rejects(claim({ [STORE]: '', 'shop.store': '' }), foreign(/^shop.store .* beside shop_1/));
  });

  it('may lack the name of its owner on a full disk, but must not keep a wrong one', async () => {
    const full = { save: () => Promise.reject(new Error('full')) };
    await assert.doesNotReject(claim({}, true, full));
    await assert.rejects(claim({ [OWNER]: ownerOf('west', 1) }, true, full), { code: 'COTERIE_E_STATE_IO' });
  });
});
