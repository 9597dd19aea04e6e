import assert from 'node:assert/strict';
import { describeScenarios } from './scenario.js';

describeScenarios('Supervised programs', [
  {
    title: 'a program that keeps failing under "coterie sam run" is in the log and in the status',
    nodes: 1,
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      const node = site.node(1);
      // It runs nearly all the time, so the status cannot rely on catching it in a pause.
      const terms = ['--name', 'flaky', '--backoff', '10', '--backoff-max', '10'];
      const supervisor = node.coterie('sam', 'run', ...terms, '--', 'sh', '-c', 'sleep 1; exit 3');
      await site.logs(1, /warning .*flaky, supervised by process \d+: it exited with code 3/, 40_000);
      const status = await site.shows(
        1,
        /flaky keeps failing: it exited with code 3 \(\d+ consecutive failures/,
      );
      const [, id] = /coterie\s+sam\s+stop\s+(\d+)/.exec(status)!;
      await node.coterie('sam', 'stop', id!);
      await supervisor;
      assert.match((await node.coterie('status')).output, /All is well/);
    },
  },
]);
