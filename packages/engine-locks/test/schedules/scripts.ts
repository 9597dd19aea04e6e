/** Fixed schedules for the bugs of test/simulation/planted. The campaign's referee judges them. */
import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import type { Program } from '../program.js';
import { Schedule, runSchedule } from './schedule.js';

/** Longer than a change of the ring takes. */
const CHANGE_MS = 5000;

export const scripts = {
  /** Node 1 holds the lock. Node 3 waits for it during a partition, and after the merge claims one that node 1 has taken meanwhile. */
  claimsOnBothSides: script('three nodes', async (schedule) => {
    await holderOn(schedule, 1);
    schedule.claimOn(3);
    await schedule.pass(100);
    schedule.cluster.partition([1, 2], [3]);
    await schedule.pass(CHANGE_MS);
    // Another ring raises the majority's fencing tokens above those of node 3.
    schedule.cluster.restart(2);
    await schedule.pass(CHANGE_MS);
    await holderOn(schedule, 1, 'b');
    schedule.cluster.heal();
    await schedule.pass(CHANGE_MS);
    schedule.claimOn(3, 'b');
  }),

  holderEnds: script('three nodes', async (schedule) => {
    const holder = await holderOn(schedule, 1);
    schedule.claimOn(2);
    holder.client.disconnect();
  }),

  /** Node 2 issues more fencing tokens than node 1, whose state has more changes, and counts after the merge. */
  mergeOfQuorateSides: script('two nodes', async (schedule) => {
    schedule.cluster.partition([1], [2]);
    await schedule.pass(CHANGE_MS);
    for (let n = 0; n < 3; n++) (await holderOn(schedule, 2)).release(1);
    for (let n = 0; n < 20; n++) schedule.claimOn(1);
    await schedule.pass(100);
  }),
};

export async function random(seed: number): Promise<readonly string[]> {
  return (await runSchedule(seed)).violations;
}

function script(
  arrangement: string,
  steps: (schedule: Schedule) => Promise<void>,
): () => Promise<readonly string[]> {
  return async () => {
    const schedule = new Schedule(1, arrangement);
    return (await schedule.run(() => steps(schedule))).violations;
  };
}

async function holderOn(schedule: Schedule, node: NodeId, name?: string): Promise<Program> {
  const program = schedule.claimOn(node, name);
  assert.ok(await schedule.cluster.runUntil(() => program.has(1), CHANGE_MS));
  return program;
}
