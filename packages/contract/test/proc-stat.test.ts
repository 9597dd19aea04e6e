import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { procStat } from '../dist/system/proc-stat.js';

describe('procStat', () => {
  it('returns the fields after the name, even if the name contains parentheses and spaces', () => {
    const name = readFileSync('/proc/self/comm', 'utf8').trimEnd();
    writeFileSync('/proc/self/comm', 'a) b (c) d');
    try {
      assert.equal(Number(procStat('self')[1]), process.ppid);
    } finally {
      writeFileSync('/proc/self/comm', name);
    }
    assert.deepEqual(procStat('absent'), []);
  });
});
