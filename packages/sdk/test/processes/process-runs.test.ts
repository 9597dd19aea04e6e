import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mock } from 'node:test';
import { procStat } from '@coterie/sdk/host';
import { until } from '@coterie/test-support';
import { processRuns } from '../../dist/process-runs.js';

/** Linux allows no process id of this size. */
const ABSENT = 2 ** 22 + 1;

describe('processRuns', () => {
  afterEach(() => mock.reset());

  it('is true for a process until it is killed, even if its parent does not collect it', async () => {
    const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600']);
    try {
      const pid = Number(await once(parent.stdout, 'data'));
      await until(
        () => readFileSync(`/proc/${parent.pid}/comm`, 'utf8') === 'sleep\n',
        'the end of the shell',
      );
      assert.equal(processRuns(pid), true);
      process.kill(pid, 'SIGKILL');
      await until(() => procStat(pid)[0] === 'Z', 'the zombie');
      assert.equal(processRuns(pid), false);
    } finally {
      parent.kill('SIGKILL');
    }
  });

  it('is false for an absent process, and true for a process of another user that /proc hides', () => {
    assert.equal(processRuns(ABSENT), false);
    mock.method(process, 'kill', () => {
      throw Object.assign(new Error('not permitted'), { code: 'EPERM' });
    });
    assert.equal(processRuns(ABSENT), true);
  });
});
