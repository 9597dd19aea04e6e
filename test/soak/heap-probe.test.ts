import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { heapsOf, startOf } from './heap-probe.js';

describe('The heap probe of the soak', () => {
  it('ignores the report of a dead process whose id was reused', () => {
    const folder = temporaryFolder('coterie-probe-');
    const task = `/proc/${process.pid}/task/${process.pid}`;
    const heapsAfter = (started: number | undefined): number[] => {
      writeFileSync(
        join(folder, `${process.pid}-0.json`),
        JSON.stringify({ task, started, heap: 7, external: 0 }),
      );
      return heapsOf(process.pid, folder).map(({ heap }) => heap);
    };
    assert.deepEqual(heapsAfter(startOf(task)), [7]);
    assert.deepEqual(heapsAfter(startOf('/proc/1')), []);
  });
});
