import assert from 'node:assert/strict';
import { execFileSync, type ChildProcess } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  ROOT,
  describeWith,
  freeUdpPort,
  killAll,
  launch,
  program,
  root,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { Coterie } from '../coterie.js';

/** The nice value undoes a positive one of the test runner, with which a daemon would not ask for SCHED_RR. */
const UNPRIVILEGED = ['nice', '-n', '-20', 'prlimit', '--rtprio=0', 'setpriv', '--bounding-set', '-sys_nice'];

describeWith([root, program('setpriv'), program('prlimit')], 'coterie doctor beside a daemon', function () {
  this.timeout(120_000);
  let folder: string;
  let file: string;
  let daemon: ChildProcess;
  let output: string;

  const log = (): string => readFileSync(join(folder, 'log'), 'utf8');

  async function coterie(...args: string[]): Promise<{ code: number | null; out: string }> {
    const run = new Coterie([...args, '--run-dir', folder], folder);
    return { code: await run.code(), out: run.out };
  }

  before(async () => {
    folder = temporaryFolder('coterie-doctor-');
    file = join(folder, 'unusual.conf');
    const node = async (id: number): Promise<string> =>
      `node {\nnodeid: ${id}\nring0_addr: 127.0.0.1\nring0_port: ${await freeUdpPort()}\n}\n`;
    writeFileSync(
      file,
      'totem {\nvsftype: none\nversion: 2\ncluster_name: unusual\ntransport: udpu\ncrypto_cipher: none\n}\n' +
        `nodelist {\n${await node(1)}${await node(2)}}\nlogging {\nto_syslog: no\n}\n` +
        `system {\nstate_dir: ${folder}/state\n}\n`,
    );
    const coteried = [process.execPath, join(ROOT, 'packages/core/bin/coteried.js'), '--project', ROOT];
    daemon = launch([...UNPRIVILEGED, ...coteried, '-f', '-c', file, '--node', '2', '--run-dir', folder], {
      log: join(folder, 'log'),
    });
    await until(() => log().includes('ready for clients'), log, 60_000);
    output = (await coterie('doctor')).out;
  });

  after(async () => {
    await killAll([daemon]);
    rmSync(folder, { recursive: true });
  });

  it("checks that daemon's file for its node, and prints the path and the severity once", () => {
    assert.deepEqual(
      output.split('\n').filter((line) => /^\w+ +\S+\.conf/.test(line)),
      [
        `warning  ${file}: line 2: "totem.vsftype" has no effect: it was for corosync 1. [COTERIE_W_CONFIG_IGNORED]`,
      ],
    );
  });

  it('agrees with coterie report on that file', async () => {
    await coterie('report', 'report.tgz');
    const packed = execFileSync('tar', ['-xOf', join(folder, 'report.tgz'), 'coterie-report/corosync.conf']);
    assert.match(packed.toString(), /cluster_name: unusual/);
  });

  it('warns of a refused SCHED_RR, as the log does', () => {
    assert.match(output, /^warning +priority: .*SCHED_RR is refused with EPERM.*\n.*CAP_SYS_NICE/m);
    assert.match(log(), /warning .*SCHED_RR is refused with EPERM/);
  });

  it('exits with 1 once the daemon is killed', async () => {
    await killAll([daemon]);
    const { code, out } = await coterie('doctor', '-c', file, '--name', '2');
    assert.match(out, new RegExp(`^error +daemon: .*process ${daemon.pid}.* crashed or was killed`, 'm'));
    assert.equal(code, 1);
  });
});
