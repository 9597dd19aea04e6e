import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';
import { until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

const ACQUIRE = `
  import { LocksClient } from '@coterie/engine-locks/client';
  await (await LocksClient.connect({ runDir: process.argv[1] })).acquire('job');
  process.exit();`;

describe('the log of a member', function () {
  this.timeout(120_000);
  let runDir: string;
  before(() => void (runDir = mkdtempSync(path(tmpdir(), 'coterie-log-'))));
  after(() => rmSync(runDir, { recursive: true, force: true }));

  it('has no warning for a session that ended while it was apart, and no address for metrics', async () => {
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const lines: string[] = [];
    const log = (level: string, message: string): void => void lines.push(`${level} ${message}`);
    const options = { cluster: 'log', members, key: false, runDir: false, log } as const;
    await using first = await join({ ...options, node: 0, runDir });
    await using second = await join({ ...options, node: 1 });
    await using third = await join({ ...options, node: 2, thread: 'program' });
    await Promise.all([first.ready, second.ready, third.ready]);
    await using checkpoints = await CheckpointsClient.connect(third);
    await checkpoints.open('orders');
    await using locks = await LocksClient.connect(third);
    await locks.acquire('job');
    // This blocks the third member until the others have given its lock away.
    execFileSync(process.execPath, ['--input-type=module', '-e', ACQUIRE, runDir], {
      cwd: import.meta.dirname,
      timeout: 60_000,
    });
    const ended = (): string[] => lines.filter((line) => line.includes('has ended its sessions'));
    await until(
      () => ended().length > 0,
      () => lines.join('\n'),
    );
    for (const line of ended()) assert.match(line, /^info /);
    assert.doesNotMatch(lines.join('\n'), /metrics are at/);
  });
});
