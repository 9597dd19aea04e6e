import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder, until } from '@coterie/test-support';
import { portOfNodeIn } from '../../dist/own-port.js';

describe('The port of the node in a run folder', () => {
  it('is read from the origin of a running process, but not from the origin of a zombie', async () => {
    const folder = temporaryFolder('own-port');
    const read = (): Promise<number | undefined> =>
      portOfNodeIn(folder, { role: 'secondary', primaryGone: Promise.resolve(), release: () => {} });
    const stat = (of: number): string => readFileSync(`/proc/${of}/stat`, 'utf8');
    // The shell becomes a `sleep`, which never waits for its child.
    const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600']);
    const pid = Number(String(await once(parent.stdout, 'data')));
    try {
      writeFileSync(join(folder, 'origin.json'), JSON.stringify({ pid, port: 7002 }));
      await until(() => stat(parent.pid!).includes('(sleep)'), 'the end of the shell');
      assert.equal(await read(), 7002);
      process.kill(pid, 'SIGKILL');
      await until(() => stat(pid).includes(') Z '), 'a zombie');
      assert.equal(await read(), undefined);
    } finally {
      process.kill(pid, 'SIGKILL');
      parent.kill('SIGKILL');
    }
  });
});
