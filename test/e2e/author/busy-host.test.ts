import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { empty } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import { json } from '@coterie/sdk/json';
import {
  Policy,
  describeWith,
  program,
  root,
  schedulingPolicies,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { besideLoops } from '@coterie/test-support/cluster/busy-loops';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { ENGINES, writeBuggyEngines } from './buggy-engines.js';

const TIMEOUT_MS = 30_000;

/** The CPU time of a main thread in milliseconds. */
const cpuTime = (pid: number): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8')) / 1e6;

describeWith([root, program('setpriv'), program('taskset')], 'a daemon beside busy loops', function () {
  this.timeout(4 * TIMEOUT_MS);
  let folder: string;
  let cluster: Cluster;

  before(async () => {
    folder = temporaryFolder('coterie-busy-host-');
    const daemon = new DaemonFolder(join(folder, 'daemon'));
    daemon.install(writeBuggyEngines(folder));
    cluster = await startRing({
      nodes: 1,
      project: () => daemon.folder,
      sections: 'system {\nsched_rr: yes\n}',
      // A daemon that inherits a positive nice value from the test runner is never real-time.
      prefix: () => ['nice', '-n', '-20'],
    });
  });

  after(async () => {
    await cluster?.dispose(false);
    rmSync(folder, { recursive: true });
  });

  it('is real-time with all its threads, but not while a plugin loops', async () => {
    const { pid, runDir } = cluster.node(1);
    const core = Number(/Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]);
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', `${core}`, `${pid}`]);
    const allRealtime = (): boolean => !schedulingPolicies(pid).includes(Policy.other);
    await using client = await connect({ runDir, service: ENGINES.patient.service });

    await besideLoops({ count: 8, core, lifetime: 60 }, async () => {
      await until(allRealtime, 'real-time threads', TIMEOUT_MS);
      const start = cpuTime(pid);
      const call = client.call(0, json<{ bug: string }>(), { bug: 'loops' }, empty).catch(() => undefined);
      // The watchdog ends the loop after 1000 ms of CPU time.
      await until(() => cpuTime(pid) - start > 400, 'the endless loop', TIMEOUT_MS);
      const samples: boolean[] = [];
      do {
        samples.push(schedulingPolicies(pid).includes(Policy.rr));
        await delay(10);
      } while (cpuTime(pid) - start < 900);
      const share = samples.filter(Boolean).length / samples.length;
      assert.ok(share < 1 / 3, `real-time in ${share} of ${samples.length} samples`);
      await call;
      await until(allRealtime, 'real-time threads after the loop', TIMEOUT_MS);
    });
  });
});
