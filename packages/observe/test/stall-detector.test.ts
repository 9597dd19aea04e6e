import assert from 'node:assert/strict';
import { MemoryDatabase } from '@coterie/core';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { StallDetector } from '../dist/stall-detector.js';

describe('the search for pauses', () => {
  it('does not take a shorter token timeout for one', () => {
    const time = new ManualTime();
    const log = new RecordedLog();
    const database = new MemoryDatabase((error) => assert.fail(String(error)));
    let token = 3000;
    const detector = new StallDetector(time, time, database, log, () => token);
    detector.start();
    token = 300;
    time.advance(3000);
    assert.deepEqual(log.lines, []);
    time.stall(1000);
    assert.equal(log.lines.length, 1);
  });
});
