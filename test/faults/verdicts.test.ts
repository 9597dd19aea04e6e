import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describeScenarios, type Scenario } from './scenario.js';
import { grade } from './verdicts/grade.js';
import type { Fault, Plan } from './verdicts/plan.js';
import { play } from './verdicts/run.js';

const repaired = (kind: Fault['kind'], node: number, duration: number, after = 0): Fault => ({
  ...{ kind, node, after, duration },
  repaired: true,
});

/** The clocks differ by hours, and step during the faults. */
const clocks: Plan['clocks'] = [
  { node: 1, offset: 0, step: 3_600_000, after: 20_000 },
  { node: 2, offset: 7_200_000, step: -20_000, after: 15_000 },
];

/** verdicts/main.ts draws many more runs. */
function run(title: string, asked: number, ...faults: readonly Fault[]): Scenario {
  const plan: Plan = { nodes: 3, corosyncOn: [], faults, asked, clocks };
  return {
    title,
    corosync: 'cannot',
    byAddress: true,
    async run(site) {
      const outcome = await play(site, plan, join(site.folder, 'histories'), () => site.formed());
      const { last } = outcome;
      assert.ok(last !== undefined);
      // A busy machine really stalls daemons and delays their pings. That may be named too, or leave something open.
      const [first, ...also] = [last, ...(last.also ?? [])].filter(
        ({ cause }) => cause !== 'pause' && cause !== 'unknown',
      );
      assert.equal(grade(plan, outcome, first && { ...first, also }), 'right', JSON.stringify(last));
    },
  };
}

describeScenarios('coterie why', [
  run('names a node that was killed, and is back after 40 s', 1, repaired('kill', 3, 40_000)),
  run('names the node whose cable was pulled and put back', 2, repaired('cable', 3, 25_000)),
  run('names two faults close together', 1, repaired('kill', 2, 15_000), repaired('stop', 3, 5000, 8000)),
]);
