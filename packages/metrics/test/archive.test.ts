import assert from 'node:assert/strict';
import { value, type DatabaseValue } from '@coterie/sdk';
import { archive } from '../dist/archive.js';
import type { Numbers } from '../dist/metric.js';
import type { Reading } from '../dist/reading.js';

describe('The metrics of the archive', () => {
  function seriesOf(published: Record<string, DatabaseValue>): string[] {
    const keys = new Map(Object.entries(published).map(([key, each]) => [`runtime.archive.${key}`, each]));
    const database = {
      get: (key: string) => keys.get(key),
      keys: (prefix: string) => [...keys.keys()].filter((key) => key.startsWith(prefix)),
    };
    const series: string[] = [];
    for (const metric of archive as Numbers[])
      metric.read({ database } as Reading, (n, ...labels) =>
        series.push([metric.name, ...labels, n].join(' ')),
      );
    return series;
  }

  it('have what the store has published, and are absent without an archive', () => {
    assert.deepEqual(seriesOf({}), []);
    const keys = {
      'since.shop': value.u64(1500n),
      lag_seconds: value.u32(12),
      bytes: value.u64(9n),
      limited: value.u8(1),
    };
    assert.deepEqual(seriesOf(keys), [
      'coterie_archive_since_seconds shop 1.5',
      'coterie_archive_lag_seconds 12',
      'coterie_archive_bytes 9',
      'coterie_archive_limited 1',
    ]);
  });
});
