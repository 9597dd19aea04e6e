import assert from 'node:assert/strict';
import { ServiceError } from '@coterie/sdk/client';
import { indexPrefix, rowPrefix } from '../dist/definition/catalog.js';
import { EngineInspector } from '../dist/index.js';
import { encodeKey } from '../dist/storage/keys.js';
import { Prefix, writeLine } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { scan } from '../dist/storage/scan.js';
import { RequestId, type ScanRequest } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { CsError } from '@coterie/sdk';

describe('the inspector', () => {
  it('lists the new rows of a table that is being cleared, and not the old ones', async () => {
    const tables = [{ name: 'users', shape: 0, oldestShape: 0, indexes: [], clearing: { stagingId: 7 } }];
    const store = new PagedStore();
    store.apply([
      writeLine(Prefix.catalog, JSON.stringify({ tables, nextIndexId: 8, dropped: [] })),
      writeLine(rowPrefix('users') + encodeKey('old'), writeValue(1)),
      writeLine(indexPrefix(7) + encodeKey('new'), writeValue(2)),
    ]);
    const call = async (id: number, _: unknown, request: ScanRequest): Promise<unknown> => {
      if (id === RequestId.scan) return scan(store, request);
      throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.INVALID_PARAM, 'an unknown request');
    };
    const inspector = Reflect.construct(EngineInspector, [{ call }]) as EngineInspector;
    assert.deepEqual((await inspector.rows('users')).items, [{ key: 'new', row: 2 }]);
  });
});
