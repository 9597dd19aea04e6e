import assert from 'node:assert/strict';
import { LocksClient } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';
import { until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

describe('the log of a member', function () {
  this.timeout(60_000);

  it('has no warning for a client from before the first quorum, and no address for metrics', async () => {
    const members = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const lines: string[] = [];
    const log = (level: string, message: string): void => void lines.push(`${level} ${message}`);
    const options = { cluster: 'log', members, key: false, runDir: false, thread: 'program', log } as const;
    await using second = await join({ ...options, node: 2 });
    await using locks = await LocksClient.connect(second);
    const granted = locks.acquire('job');
    await using _first = await join({ ...options, node: 1 });
    await granted;
    const ended = (): string[] => lines.filter((line) => line.includes('has ended its sessions'));
    await until(
      () => ended().length > 0,
      () => lines.join('\n'),
    );
    for (const line of ended()) assert.match(line, /^info /);
    assert.doesNotMatch(lines.join('\n'), /metrics are at/);
  });
});
