import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { describeWith, program } from '@coterie/test-support';
import { generate } from '../../generate.js';
import { simulate } from '../simulate.js';
import { methodOf, patched, record, rejected, type Decision, type Transition } from './trace.js';

const SCHEDULES = 100;
const BATCH = 10;

function traceOf(firstSeed: number, count: number): Promise<readonly Transition[]> {
  return record(async () => {
    for (let seed = firstSeed; seed < firstSeed + count; seed++) await simulate(generate(seed));
  });
}

const isMajority = methodOf('isMajority') as Decision['isMajority'];

const bugs = {
  'members without the engine vote': {
    isMajority(this: Decision, nodes: ReadonlySet<NodeId>): boolean {
      const idle = this.round.view.members.filter((node) => !this.reports.has(node));
      return isMajority.call(this, new Set([...nodes, ...idle]));
    },
  },
  'one vote confirms an epoch': { isMajority: (nodes: ReadonlySet<NodeId>): boolean => nodes.size > 0 },
  'the voters change in one step': {
    step(this: Decision, { next }: { next?: readonly NodeId[] }): void {
      const config = this.config!;
      this.config = { ...config, voters: next ?? config.voters, step: config.step + 1 };
    },
  },
};

describeWith([program('spin'), program('gcc')], 'The decisions of simulated nodes', function () {
  this.timeout(600_000);

  it(`are those of the model, in ${SCHEDULES} schedules of faults and operations`, async () => {
    const transitions = await traceOf(1, SCHEDULES);
    assert.deepEqual(rejected(transitions).slice(0, 3), []);
    for (const result of [
      /begun == 0/,
      /begun == 1/,
      /confirmed == 0/,
      /confirmed == 1/,
      /^cf/,
      /delegate... == [1-5]/,
    ])
      assert.ok(
        transitions.some((each) => result.test(each.result)),
        `no transition with ${result}`,
      );
  });

  for (const [what, bug] of Object.entries(bugs)) {
    it(`differ from it if ${what}`, async () => {
      for (let seed = 1; seed <= SCHEDULES; seed += BATCH)
        if (rejected(await patched(bug, () => traceOf(seed, BATCH))).length > 0) return;
      assert.fail('the model accepts every transition');
    });
  }
});
