import assert from 'node:assert/strict';
import {
  describeRun,
  runSchedule,
  runScript,
  type Run,
  type Script,
} from '@coterie/test-support/ring-campaign/index';

const SILENT = { every: 100, chance: 0, size: 50, share: 1, seed: 1 };

function assertPasses(run: Run): void {
  if (run.violations.length > 0) assert.fail(describeRun(run));
}

function threeNodes(token: number, cluster: Omit<Script['cluster'], 'nodes'>, steps: Script['steps']) {
  const setting = { token, forgetful: false, latency: 1, talk: SILENT, ring: true };
  return runScript({ ...setting, cluster: { nodes: 3, uptime: 0, startSeq: 0, ...cluster }, steps });
}

describe('schedules that have failed in a campaign', function () {
  this.timeout(600_000);

  it('let a node resign first that is cut off while another member restarts', async () => {
    const cluster = { seed: 59003, config: { totem: { token: 382 } }, nodelist: { 2: { quorum_votes: 0 } } };
    assertPasses(
      await threeNodes(382, cluster, [
        { at: 2715, fault: { kind: 'restart', node: 3 } },
        { at: 2760, fault: { kind: 'partition', groups: [[1, 3], [2]] } },
        { at: 4285, fault: { kind: 'nothing' } },
      ]),
    );
  });

  it('let a node resign first whose lease was renewed only by a member that has restarted since', async () => {
    const cluster = { seed: 53439, config: { totem: { token: 301, failure_timeout: 422 }, quorum: {} } };
    assertPasses(
      await threeNodes(301, cluster, [
        { at: 288, fault: { kind: 'diskFull', node: 2 } },
        { at: 692.5, fault: { kind: 'mesh', from: 1, to: 3 } },
        { at: 1273, fault: { kind: 'partition', groups: [[1], [2, 3]] } },
        { at: 1273, fault: { kind: 'start', node: 2 } },
        { at: 2000, fault: { kind: 'nothing' } },
      ]),
    );
  });

  for (const [seed, title] of [
    [49410, 'keep quorum when a deaf node begins to hear the others one by one'],
    [59761, 'admit a restarted node promptly after its bandwidth was limited'],
    [51948, 'end although the representative finds no route while its join is delayed, after a restart'],
    [53184, 'end although the representative finds no route while its join is delayed, after a recovery'],
  ] as const)
    it(title, async () => assertPasses(await runSchedule(seed)));
});
