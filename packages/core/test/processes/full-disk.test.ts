import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, freeUdpPort, root, SmallDisk } from '@coterie/test-support';
import { Installation, type DaemonProcess } from '../daemon/daemon-process.js';

describeWith([root], 'a daemon whose disk others have filled', function () {
  this.timeout(120_000);
  let folder: string;
  let disk: SmallDisk;
  const started: DaemonProcess[] = [];

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coteried-full-'));
    disk = new SmallDisk();
  });

  afterEach(() => {
    for (const { child, code } of started.splice(0)) if (code === undefined) child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
    disk.remove();
  });

  it('runs, ends when it is asked to, and starts again', async () => {
    const here = new Installation(folder);
    // Log, trace and state: all on the disk.
    here.configureAlone(await freeUdpPort(), `to_logfile: yes\nlogfile: ${disk.folder}/log\n`);
    for (let life = 0; life < 3; life++) {
      const args = ['-f', '--state-dir', join(disk.folder, 'state'), '--trace', join(disk.folder, 'trace')];
      const daemon = here.start(...args);
      started.push(daemon);
      await daemon.says('ready for clients');
      disk.fill();
      daemon.child.kill('SIGUSR2');
      await daemon.says('cannot write the state dump: ');
      daemon.child.kill('SIGTERM');
      assert.equal(await daemon.ended(), 0, daemon.output);
    }
  });
});
