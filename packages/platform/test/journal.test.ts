import assert from 'node:assert/strict';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { isJournal } from '../dist/logging/journal.js';

describe('the journal', () => {
  it('reads the file that systemd names, and no other', () => {
    const file = openSync('/dev/null', 'w');
    const { dev, ino } = fstatSync(file);
    assert.equal(isJournal(file, { JOURNAL_STREAM: `${dev}:${ino}` }), true);
    assert.equal(isJournal(file, { JOURNAL_STREAM: `${dev}:${ino + 1}` }), false);
    assert.equal(isJournal(file, {}), false);
    closeSync(file);
  });
});
