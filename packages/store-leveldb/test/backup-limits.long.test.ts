import assert from 'node:assert/strict';
import { RECORD, STORE, entriesOf, fileWith, frame } from './backup-frames.js';

const MIB = 1024 * 1024;
const ROWS = frame(STORE, 'rows');

describe('reading the entries of a backup with large records', () => {
  it('loads no key or value of more than 16 MiB, which no table has', async function () {
    this.timeout(120_000);
    const values = [16 * MIB + 1, 16 * MIB].map((size) => frame(RECORD, '/a', Buffer.alloc(size)));
    const entries = await entriesOf(fileWith(ROWS, frame(RECORD, '/', 'first'), ...values));
    assert.deepEqual([entries[0], entries[1]?.length, entries.length], ['first', 16 * MIB, 2]);
    const withKeySize = (size: number): Buffer => {
      const header = frame(RECORD, '');
      header.writeUInt32LE(size, 4);
      return fileWith(ROWS, header);
    };
    await assert.rejects(entriesOf(withKeySize(16 * MIB)), { message: 'it is cut short or damaged' });
    await assert.rejects(entriesOf(withKeySize(16 * MIB + 2)), { message: 'it is damaged' });
  });
});
