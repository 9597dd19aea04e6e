import assert from 'node:assert/strict';
import { MemoryDatabase } from '../dist/index.js';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { StallDetector } from '../dist/stall-detector.js';

describe('the search for pauses', () => {
  it('judges one by the token timeout in force', () => {
    const time = new ManualTime();
    const log = new RecordedLog();
    const database = new MemoryDatabase((error) => assert.fail(String(error)));
    let token = 3000;
    const detector = new StallDetector(time, database, log, () => token);
    detector.sampled(1000);
    token = 300;
    detector.sampled(240);
    assert.deepEqual(log.lines, []);
    detector.sampled(241);
    assert.equal(log.lines.length, 1);
  });
});
