import assert from 'node:assert/strict';
import { stripVTControlCharacters } from 'node:util';
import { value, type DatabaseValue } from '@coterie/sdk';
import { snapshot } from '../dist/status/read-snapshot.js';
import { screen } from '../dist/status/screen.js';

describe('The archive in coterie status', () => {
  function lineOf(keys: Record<string, DatabaseValue>, start = 'Archive'): string | undefined {
    const all = new Map(Object.entries(keys).map(([key, each]) => [`runtime.archive.${key}`, each]));
    const lines = screen(snapshot(all, { ring: '1.4', members: [1], quorate: true, votes: undefined }));
    return lines.map(stripVTControlCharacters).find((line) => line.startsWith(start));
  }

  it('shows its size, how far back it reaches for all engines, and its last gap', () => {
    const keys = { folder: value.string('/a'), bytes: value.u64(3n << 19n), limited: value.u8(0) };
    const since = { 'since.shop': value.u64(60_000n), 'since.stock': value.u64(1000n) };
    assert.equal(lineOf({}), undefined);
    assert.equal(lineOf(keys), 'Archive has no backup yet (1.5 MiB)');
    assert.equal(
      lineOf({ ...keys, ...since, limited: value.u8(1) }),
      'Archive reaches back to 1970-01-01T00:01:00Z (1.5 MiB, limited by its space)',
    );
    assert.equal(lineOf({ ...keys, ...since }, '  Its last gap'), undefined);
    assert.equal(
      lineOf({ ...keys, ...since, 'gap_end.stock': value.u64(90_000n) }, '  Its last gap'),
      '  Its last gap ends at 1970-01-01T00:01:30Z.',
    );
  });
});
