import assert from 'node:assert/strict';
import { CpgProgram, type SimulatedCluster } from '@coterie/testkit';

/** Virtual milliseconds in which an undisturbed cluster must recover. */
const PATIENCE = 120_000;
const MESSAGES = 3;
/** The last process id, which is different for each program. */
let pids = 1_000_000;

/**
 * Checks that all nodes live on one ring, that a new group works on all of them, and that nothing has thrown an error. A message
 * that was forged for a later place in the order replaces the true one. In this case, the next ring must work.
 */
export async function mustBeWell(cluster: SimulatedCluster, group: string): Promise<void> {
  const before = contradictions(cluster);
  try {
    await mustWork(cluster, group);
  } catch (error) {
    if (contradictions(cluster) === before) throw error;
    await mustWork(cluster, `${group} again`);
  }
}

function contradictions(cluster: SimulatedCluster): number {
  return cluster.nodes
    .flatMap(({ log }) => log)
    .filter((line) => line.includes('have the same sequence number')).length;
}

async function mustWork(cluster: SimulatedCluster, group: string): Promise<void> {
  mustLive(cluster);
  await cluster.settled(PATIENCE);
  const programs = cluster.nodes.map((node) => new CpgProgram(cluster, node, group, pids++));
  const done = (what: string, condition: () => boolean) => within(cluster, what, condition);
  await done('the programs joining', () => programs.every(({ state }) => state === 'joined'));
  for (let n = 0; n < MESSAGES; n++) for (const program of programs) program.say(40);
  await done('the messages', () =>
    programs.every(({ heardLast }) => programs.every(({ pid }) => heardLast.get(pid) === MESSAGES)),
  );
  for (const program of programs) program.disconnect();
  // The daemon updates the counters once a second.
  await cluster.run(1500);
  mustLive(cluster);
}

async function within(cluster: SimulatedCluster, what: string, condition: () => boolean): Promise<void> {
  const came = await cluster.runUntil(condition, PATIENCE);
  assert.ok(came, `${what}: not within ${PATIENCE} ms\n${logs(cluster)}`);
}

/** Checks that no node has ended, and that no engine and no listener has thrown an error. */
export function mustLive(cluster: SimulatedCluster): void {
  for (const id of cluster.ids)
    assert.ok(cluster.alive(id) !== undefined, `node ${id} ended\n${ends(cluster)}`);
  for (const { id, log, executive } of cluster.nodes) {
    const threw = log.filter((line) => line.includes(' threw: '));
    assert.deepEqual(threw, [], `node ${id}`);
    const { database } = executive;
    const failures = database.keys('stats.').filter((key) => key.endsWith('.failures'));
    for (const key of failures) assert.equal(Number(database.get(key)?.value), 0, `${key} of node ${id}`);
  }
}

function logs(cluster: SimulatedCluster): string {
  return cluster.nodes.map(({ id, log }) => `node ${id}:\n${log.slice(-20).join('\n')}`).join('\n');
}

function ends(cluster: SimulatedCluster): string {
  const failures = cluster.trace.events.filter(({ kind }) => kind === 'fail');
  return failures.map((event) => JSON.stringify(event)).join('\n');
}
