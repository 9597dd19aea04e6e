import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, file, freeUdpPort, root, SmallDisk } from '@coterie/test-support';
import { Installation, type DaemonProcess } from '../daemon/daemon-process.js';

/** procfs answers mkdir with ENOENT although the parent exists, which a recursive mkdir of Node.js retries for ever. */
const NOWHERE = '/proc/nosuch';
const COTERIE = join(import.meta.dirname, '../../../cli/bin/coterie.js');

describeWith([file('/proc/self')], 'coteried with an unusable path', function () {
  this.timeout(60_000);
  let here: Installation;
  let port: number;
  const started: DaemonProcess[] = [];

  function start(...args: string[]): DaemonProcess {
    const daemon = here.startWithoutStateDir({ STATE_DIRECTORY: here.stateDir }, ...args);
    started.push(daemon);
    return daemon;
  }

  const logTo = (path: string): void => here.configureAlone(port, `to_logfile: yes\nlogfile: ${path}\n`);
  const stateIn = (path: string): void => appendFileSync(here.config, `system {\nstate_dir: ${path}\n}\n`);

  /** `-t` and a start fail with the same exit code and error code, and name the path. */
  async function refused(exit: number, code: string, path: string, ...args: string[]): Promise<void> {
    for (const mode of ['-f', '-t']) {
      const daemon = start(mode, ...args);
      assert.equal(await daemon.ended(), exit, `${mode}: ${daemon.output}`);
      assert.ok(daemon.output.includes(code) && daemon.output.includes(path), `${mode}: ${daemon.output}`);
    }
  }

  beforeEach(async () => {
    here = new Installation(mkdtempSync(join(tmpdir(), 'coteried-')));
    port = await freeUdpPort();
    here.configureAlone(port);
  });

  afterEach(() => {
    for (const { child, code } of started.splice(0)) if (code === undefined) child.kill('SIGKILL');
    rmSync(here.folder, { recursive: true });
  });

  it('refuses the logfile, at the start and in -t', async () => {
    logTo(`${NOWHERE}/x.log`);
    await refused(7, 'COTERIE_E_LOG_FILE', NOWHERE);
  });

  it('refuses the state_dir, at the start and in -t', async () => {
    stateIn(`${NOWHERE}/state`);
    await refused(5, 'COTERIE_E_STATE_WRITE', NOWHERE);
  });

  for (const [flag, exit, code] of [
    ['--state-dir', 5, 'COTERIE_E_STATE_WRITE'],
    ['--run-dir', 6, 'COTERIE_E_IPC_SOCKET'],
    ['--trace', 7, 'COTERIE_E_TRACE_FILE'],
  ] as const) {
    it(`refuses ${flag}, at the start and in -t`, () => refused(exit, code, NOWHERE, flag, `${NOWHERE}/x`));
  }

  it('refuses a run folder that is too long for a socket address, at the start and in -t', async () => {
    const long = join(here.folder, 'x'.repeat(100));
    await refused(6, 'COTERIE_E_IPC_SOCKET', long, '--run-dir', long);
  });

  it('keeps its configuration when a reload names such a logfile', async () => {
    const daemon = start('-f');
    await daemon.says('ready for clients');
    logTo(`${NOWHERE}/x.log`);
    daemon.child.kill('SIGHUP');
    await daemon.says(`cannot reload the configuration: cannot open the log file ${NOWHERE}/x.log`);
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0);
  });

  it('fails the check before a reload of the cluster, so that no node applies such a logfile', async () => {
    const daemon = start('-f');
    await daemon.says('ready for clients');
    logTo(`${NOWHERE}/x.log`);
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [COTERIE, 'reload', '--run-dir', here.runDir],
      { encoding: 'utf8', timeout: 30_000 },
    );
    assert.equal(status, 1);
    assert.match(stdout + stderr, /conf:\d+: error: cannot write the log file \/proc\/nosuch/);
  });

  it('takes a new logfile when the old one has become unusable', async () => {
    const logs = join(here.folder, 'logs');
    logTo(join(logs, 'x.log'));
    const daemon = start('-f');
    await daemon.says('ready for clients');
    rmSync(logs, { recursive: true });
    symlinkSync(NOWHERE, logs);
    logTo(join(here.folder, 'new.log'));
    daemon.child.kill('SIGHUP');
    await daemon.says('reloaded ');
  });

  it('runs without a history, and -t warns of it', async () => {
    mkdirSync(here.stateDir);
    symlinkSync(`${NOWHERE}/history`, join(here.stateDir, 'history'));
    const check = start('-t');
    assert.equal(await check.ended(), 0, check.output);
    assert.match(check.output, /warning: cannot keep the history in /);
    const daemon = start('-f');
    await daemon.says('the history of this node has a gap');
    await daemon.says('ready for clients');
  });

  it('leaves nothing behind in -t', async () => {
    logTo(join(here.folder, 'logs', 'x.log'));
    const check = start('-t', '--trace', join(here.folder, 'trace'));
    assert.equal(await check.ended(), 0);
    assert.equal(check.output, `${here.config}: no errors\n`);
    assert.deepEqual(readdirSync(here.folder, { recursive: true }).sort(), ['corosync.conf', 'run']);
  });

  describeWith([root], 'on a file system of its own', () => {
    let disk: SmallDisk;
    beforeEach(() => (disk = new SmallDisk()));
    afterEach(() => disk.remove());

    it('refuses a read-only state_dir, at the start and in -t', async () => {
      execFileSync('mount', ['-o', 'remount,ro', disk.folder]);
      stateIn(disk.folder);
      await refused(5, 'COTERIE_E_STATE_WRITE', disk.folder);
    });

    it('warns in -t of a disk that is full, because that may pass', async () => {
      disk.fill();
      stateIn(disk.folder);
      const check = start('-t');
      assert.equal(await check.ended(), 0, check.output);
      assert.match(check.output, /warning: cannot use the state folder .*no space left/);
    });
  });
});
