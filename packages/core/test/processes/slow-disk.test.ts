import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, freeUdpPort, program, until } from '@coterie/test-support';
import { Installation, type DaemonProcess } from '../daemon/daemon-process.js';

/** Of a disk that takes 600 ms to say that it has something. */
const SLOW = `
#include <unistd.h>
int fsync(int file) { (void)file; usleep(600000); return 0; }
int fdatasync(int file) { return fsync(file); }
`;

describeWith([program('cc')], 'daemons on slow disks', function () {
  this.timeout(120_000);
  let folder: string;
  const started: DaemonProcess[] = [];

  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coteried-slow-'))));

  afterEach(() => {
    for (const { child, code } of started.splice(0)) if (code === undefined) child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  it('form a ring though the disk takes longer than the token may', async () => {
    const library = join(folder, 'slow.so');
    writeFileSync(join(folder, 'slow.c'), SLOW);
    execFileSync('cc', ['-shared', '-fPIC', '-o', library, join(folder, 'slow.c')]);
    const ports = await Promise.all([freeUdpPort(), freeUdpPort(), freeUdpPort()]);
    const nodes = ports.map(
      (port, i) => `node {\nring0_addr: 127.0.0.1\nring0_port: ${port}\nnodeid: ${i + 1}\n}\n`,
    );
    const totem =
      'version: 2\ntransport: udpu\ncluster_name: test\ncrypto_cipher: none\ncrypto_hash: none\ntoken: 1000\n';
    for (const [i] of ports.entries()) {
      mkdirSync(join(folder, `${i}`));
      const here = new Installation(join(folder, `${i}`));
      here.configure(`totem {\n${totem}}\nnodelist {\n${nodes.join('')}}\nlogging {\nto_syslog: no\n}\n`);
      started.push(here.startWith({ LD_PRELOAD: library }, '-f', '--node', `${i + 1}`));
    }
    const together = () => started.every(({ output }) => output.includes('members 1 2 3'));
    const said = () => started.map(({ output }) => output).join('\n\n');
    await until(together, said, 100_000);
    for (const { child } of started) child.kill('SIGTERM');
    for (const daemon of started) assert.equal(await daemon.ended(), 0, daemon.output);
  });
});
