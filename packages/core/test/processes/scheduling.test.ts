import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Policy, describeWith, freeUdpPort, root, schedulingPolicies, until } from '@coterie/test-support';
import { Installation, type DaemonProcess } from '../daemon/daemon-process.js';

const CPU_CGROUPS = existsSync('/sys/fs/cgroup/cgroup.procs') ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu';
/** With CONFIG_RT_GROUP_SCHED, a new cgroup has no real-time budget. */
const LACKS_BUDGET = existsSync(join(CPU_CGROUPS, 'cpu.rt_runtime_us'));

describeWith([root], 'the scheduling of coteried', function () {
  this.timeout(60_000);
  let folder: string;
  let daemon: DaemonProcess;
  let cgroup: string | undefined;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coteried-'));
  });

  afterEach(async () => {
    daemon.child.kill('SIGKILL');
    await daemon.ended();
    rmSync(folder, { recursive: true });
    if (cgroup === undefined) return;
    await until(
      () => readFileSync(join(cgroup!, 'cgroup.procs'), 'utf8') === '',
      "the end of the daemon's children",
    );
    rmdirSync(cgroup);
    cgroup = undefined;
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
    if (cgroup !== undefined) writeFileSync(join(cgroup, 'cgroup.procs'), `${daemon.child.pid}`);
    await daemon.says('ready for clients');
  }

  /** The policies of its threads, without the ordinary one. That of the main thread comes first. */
  function policies(): number[] {
    return schedulingPolicies(daemon.child.pid!).filter((one) => one !== Policy.other);
  }

  const isRealtime = (): boolean => schedulingPolicies(daemon.child.pid!)[0] === Policy.rr;

  it('is real-time for the main thread and its guard by default, and the daemon still ends at a signal', async () => {
    await start('');
    // On a busy host, the other threads have the policy of the main thread.
    await until(
      () => [...new Set(policies())].join() === [Policy.rr, Policy.fifo].join() && isRealtime(),
      'a real-time main thread',
    );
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

  describe('in a new cgroup', () => {
    const isInRoot = (): boolean =>
      readFileSync(join(CPU_CGROUPS, 'cgroup.procs'), 'utf8').split('\n').includes(`${daemon.child.pid}`);

    beforeEach(() => {
      cgroup = mkdtempSync(join(CPU_CGROUPS, 'coterie-test-'));
    });

    it('stays there by default, and warns if it has no real-time budget', async () => {
      await start('');
      await (LACKS_BUDGET
        ? daemon.says('SCHED_RR is refused')
        : until(isRealtime, 'a real-time main thread'));
      assert.equal(isInRoot(), false);
    });

    for (const choice of ['yes', 'auto']) {
      it(`is real-time with move_to_root_cgroup: ${choice}`, async () => {
        await start(`system {\nmove_to_root_cgroup: ${choice}\n}\n`);
        await until(isRealtime, 'a real-time main thread');
        assert.equal(isInRoot(), choice === 'yes' || LACKS_BUDGET);
        assert.doesNotMatch(daemon.output, /no effect|is refused/);
      });
    }
  });
});
