import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Policy, describeWith, freeUdpPort, root, schedulingPolicies, until } from '@coterie/test-support';
import { Installation, type DaemonProcess } from '../daemon/daemon-process.js';

describeWith([root], 'the scheduling of coteried', function () {
  this.timeout(60_000);
  let folder: string;
  let daemon: DaemonProcess;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coteried-'));
  });

  afterEach(async () => {
    daemon.child.kill('SIGKILL');
    await daemon.ended();
    rmSync(folder, { recursive: true });
  });

  async function start(settings: string): Promise<void> {
    const here = new Installation(folder);
    here.configureAlone(await freeUdpPort());
    here.configure(readFileSync(here.config, 'utf8') + settings);
    // A daemon that inherits a low priority from the test runner keeps it.
    const own = getPriority();
    setPriority(0);
    daemon = here.startWith({}, '-f');
    setPriority(own);
    await daemon.says('ready for clients');
  }

  /** The policies of its threads, without the ordinary one. That of the main thread comes first. */
  function policies(): number[] {
    return schedulingPolicies(daemon.child.pid!).filter((one) => one !== Policy.other);
  }

  it('is real-time for the main thread and its guard by default, and the daemon still ends at a signal', async () => {
    await start('');
    await until(() => policies().join() === [Policy.rr, Policy.fifo].join(), 'a real-time main thread');
    assert.equal(getPriority(daemon.child.pid), -10);
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0, daemon.output);
  });

  it('is ordinary with sched_rr: no', async () => {
    await start('system {\nsched_rr: no\n}\n');
    // The daemon handles a signal in a later turn than the one in which it has become ready.
    daemon.child.kill('SIGUSR2');
    await daemon.says('state: ');
    assert.deepEqual([policies(), getPriority(daemon.child.pid)], [[], 0]);
  });
});
