import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { FileStorage } from '@coterie/core';
import { value, type Cluster, type Database, type Logger } from '@coterie/sdk';
import { backup } from '@coterie/store-leveldb/client';
import { StreamServer } from '@coterie/test-support';
import { StoreEngine } from '../dist/engine.js';
import { LevelStores } from '../dist/stores.js';
import { backupOf, temporaryFolders } from './folder.js';

describe('a backup', () => {
  const newFolder = temporaryFolders();
  const a = 'x'.repeat(600_000);

  /** From node 1, which runs the engine `rows`, and has these keys and these stores. */
  async function take(keys: Record<string, string>, ...names: string[]): Promise<Buffer> {
    const [folder, target] = [newFolder(), newFolder()];
    for (const name of names) mkdirSync(join(folder, name));
    const stores = new LevelStores(new FileStorage(folder), {} as Logger);
    stores.open('rows', 1, () => [['a', Buffer.from(a)]]);
    const database: Pick<Database, 'get' | 'keys'> = {
      get: (key) => (key in keys ? value.string(keys[key]!) : undefined),
      keys: (prefix = '') => Object.keys(keys).filter((key) => key.startsWith(prefix)),
    };
    const engine = new StoreEngine(stores, database as Database, { nodeId: 1 } as Cluster);
    await using server = await StreamServer.start({
      nodeId: 1,
      connect: () => true,
      request: (client, id) => engine[(['backup', 'next', 'omissions'] as const)[id]!](undefined, client),
      disconnect: () => undefined,
    });
    await backup(join(target, 'file'), { runDir: server.runDir }).catch((error: unknown) => {
      assert.deepEqual(readdirSync(target), []);
      throw error;
    });
    return readFileSync(join(target, 'file'));
  }

  it('is refused with the name of a durable engine that does not serve', async () => {
    await assert.rejects(
      take({ 'runtime.services.shop.held': 'it looped' }, 'shop_1.store'),
      /shop \(it looped/,
    );
    await assert.rejects(take({ 'runtime.services.rows.held': 'too old' }), /rows \(too old/);
    await assert.rejects(take({ 'runtime.state.problem.rows.diverged': 'differs' }), /rows \(differs/);
    await assert.rejects(take({ 'runtime.state.problem.shop.missing': 'lacks it' }), /shop \(lacks it/);
    await assert.rejects(take({}, 'shop.store'), /shop \(it has a store here/);
  });

  it('does not depend on the disk, other nodes, retired engines or those without durable state', async () => {
    const keys = {
      'runtime.state.problem.rows.unwritable': 'ENOSPC',
      'runtime.services.locks.held': 'it threw',
      'quorum.retired_engines': 'old older',
    };
    const names = ['rows_1.store', 'shop_2.store', 'older_1.store', 'shop_1.store.damaged'];
    assert.deepEqual(await take(keys, ...names), backupOf('rows', { a }));
  });
});
