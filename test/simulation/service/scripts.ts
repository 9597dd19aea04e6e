/** Fixed schedules for the planted bugs. The campaign's audit judges them. */
import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { Violation, demand, type Call } from './history.js';
import type { Change, View } from './operations.js';
import { Run, runSeed } from './run.js';
import { DEADLINE_MS, SimulatedSite, type Setup } from './simulated-site.js';

const THREE_VOTERS: Setup = { durable: true, nodes: 3, voters: [1, 2, 3], latency: 40, keepsUnsynced: false };
const ROW: View = { kind: 'row', key: 1 };

export const scripts = {
  /** Node 3 misses a call. The others acknowledge it on their next ring, and lose power. */
  powerLossOfNewRing: script(async (run, cluster) => {
    cluster.network.losses.push({ rate: 1, to: 3, kinds: ['message'] });
    const call = await inFlight(run, put(1));
    await cluster.run(100);
    cluster.partition([1, 2], [3]);
    await ended(run, call);
    assert.deepEqual(cluster.node(1).view!.members, [1, 2]);
    for (const node of [1, 2]) cluster.crash(node);
    cluster.network.calm();
    run.site.start(1);
    await cluster.settled();
  }),

  powerLossAtAcknowledgement: script(async (run, cluster) => {
    await write(run, 1, put(1));
    for (const node of cluster.ids) cluster.crash(node);
  }),

  hungDisk: script(async (run, cluster) => {
    cluster.disk(3).hang();
    await write(run, 1, put(1));
  }),

  hungDisksOfNonVoters: script(
    async (run, cluster) => {
      for (const node of [3, 4, 5]) cluster.disk(node).hang();
      await write(run, 1, put(1));
    },
    { nodes: 5 },
  ),

  readAfterWrite: script(async (run) => {
    const { answer } = await write(run, 1, put(1));
    run.workload.query(1, ROW, answer!.position);
  }),

  /** Node 3 gets a write late, so the token tells node 1 first that it is safe. */
  readOnLaggingNode: script(
    async (run, cluster) => {
      cluster.network.latency = 5;
      cluster.network.losses.push({ rate: 1, to: 3, kinds: ['message'] });
      const call = await inFlight(run, put(1));
      await cluster.run(20);
      cluster.network.losses.length = 0;
      const { answer } = await ended(run, call);
      run.workload.query(3, ROW, answer!.position);
    },
    { durable: false },
  ),

  restartWithClockAhead: script(async (run, cluster) => {
    for (const node of cluster.ids) cluster.crash(node);
    run.site.setClockError(3, 3_600_000);
    for (const node of cluster.ids) run.site.start(node);
  }),

  reconnectInCall: script(async (run, cluster) => {
    await inFlight(run, put(1));
    for (const client of [...cluster.node(1).clients]) client.disconnect();
  }),

  /** None of the records leaves at one visit of the token, so they overtake each other. */
  concurrentLongWrites: script(async (run, cluster) => {
    for (const node of cluster.ids) run.workload.call(node, put(1, { note: '.'.repeat(100_000) }));
  }),

  failingCommands: script(async (run) => {
    for (const key of [1, 2]) await write(run, 1, put(key));
    await write(run, 1, { kind: 'transfer', from: 1, to: 2, throws: true });
    await write(run, 1, put(3, { tag: 'tag 1' }));
  }),

  changedAndDeletedRow: script(async (run, cluster) => {
    run.workload.watch(2, ROW);
    for (const key of [1, 2]) await write(run, 1, put(key));
    await write(run, 1, put(2, { owner: 'chen' }));
    run.workload.query(1, { kind: 'owner', owner: 'ada' }, 0);
    await cluster.run(1000);
    await write(run, 1, { kind: 'remove', gte: 1, lt: 2 });
  }),

  migration: script(async (run) => {
    for (const key of [1, 2]) await write(run, 1, put(key, { note: '.'.repeat(key) }));
    await run.migrate();
  }),

  /**
   * After a pause, node 1 learns in one turn that a write is safe, which wakes a watch, and applies a further one that
   * reaches nobody. The others then add more rows at once, so no committed state has the sizes in between.
   */
  writeInMinority: script(async (run, cluster) => {
    run.workload.watch(1, { kind: 'size' });
    await cluster.run(500);
    cluster.disk(3).latency = 0;
    await inFlight(run, put(1));
    await cluster.run(10);
    cluster.network.losses.push({ rate: 1, from: 1, kinds: ['message'] });
    // Node 3 keeps the token until the disk of node 1 is done. The first call may leave before that.
    cluster.node(3).process.pause(100);
    for (const key of [2, 3]) {
      run.workload.call(1, put(key));
      await cluster.run(5);
    }
    cluster.node(1).process.pause(150);
    await cluster.run(200);
    cluster.partition([1], [2, 3]);
    await write(run, 2, { kind: 'fill', from: 4, items: [4, 5, 6].map((key) => put(key).item) });
  }),

  /** Two timers that are due within a second, an action that fails once, and the cron job. */
  scheduledWork: script(async (run) => {
    for (const ms of [300, 1000]) await write(run, 1, { kind: 'later', key: 1, ms });
    await write(run, 1, { kind: 'order', failures: 1 });
  }),

  repeatedKey: script(async (run, cluster) => {
    await ended(run, run.workload.call(1, put(1), 'key'));
    await cluster.run(5000);
    run.workload.call(2, put(1), 'key');
  }),
};

export async function random(seed: number): Promise<string[]> {
  const { violation } = await runSeed(seed);
  return violation === undefined ? [] : [`${violation.rule}: ${violation.message}`];
}

/** The steps begin in a healthy cluster whose programs have all made a call. A repair and an audit follow them. */
function script(
  steps: (run: Run, cluster: SimulatedCluster) => Promise<void>,
  setup?: Partial<Setup>,
): () => Promise<string[]> {
  return async () => {
    const run = new Run(new SimulatedSite(1, { ...THREE_VOTERS, ...setup }), false);
    const { site, faults, workload } = run;
    try {
      for (const node of site.cluster.ids) site.start(node);
      await faults.repair();
      for (const node of site.cluster.ids) await ended(run, workload.probe(node));
      // The cron job must not run amid the first steps.
      assert.ok(await site.events.strikeAt('timer', DEADLINE_MS, () => undefined));
      await site.cluster.run(500);
      await steps(run, site.cluster);
      await faults.repair();
      await run.check();
      return [];
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      return [`${error.rule}: ${error.message}`];
    } finally {
      workload.close();
    }
  };
}

function put(
  key: number,
  { owner = 'ada', tag = `tag ${key}`, note = '' } = {},
): Extract<Change, { kind: 'put' }> {
  return { kind: 'put', key, item: { owner, tag, note, rank: 1, cents: 100 } };
}

function write(run: Run, node: NodeId, change: Change): Promise<Call> {
  return ended(run, run.workload.call(node, change));
}

/** Returns at the very moment of the answer or the failure. */
async function ended({ site }: Run, call: Call): Promise<Call> {
  const hasEnded = await site.cluster.runUntil(
    () => (call.answer ?? call.failure) !== undefined,
    DEADLINE_MS,
  );
  demand(hasEnded, 'progress', () => `${call.operation.id} gets no answer`);
  return call;
}

/** Returns a call that node 1 has applied, but not answered. */
async function inFlight(run: Run, change: Change): Promise<Call> {
  const call = run.workload.call(1, change);
  const isApplied = (): boolean =>
    [...run.tablesOf(1).journal.values()].some(({ operation }) => operation.id === call.operation.id);
  assert.ok(await run.site.cluster.runUntil(isApplied, 1000, 1));
  assert.equal(call.answer, undefined);
  return call;
}
