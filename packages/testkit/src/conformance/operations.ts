import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '../simulation/cluster.js';
import { CpgProgram } from '../simulation/cpg-program.js';
import { EngineBench } from './engine-bench.js';

/** Bytes of a message that takes several visits of the token. */
const LONG = 200_000;
/** Milliseconds between two changes while a node joins, and the number of these changes. */
const PACE = 4;
const CHANGES = 60;

/** The other side has more nodes, and the lowest id. */
export async function quorateSideWins<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3, nodelist: { 3: { quorum_votes: 3 } } });
  await bench.change(cluster, 1, 3);
  cluster.partition([1, 2], [3]);
  await bench.rest(cluster);
  await bench.change(cluster, 3, 3);
  const outvoted = bench.agreed(cluster, [1, 2]);
  assert.notDeepEqual(bench.state(cluster, 3), outvoted, 'the side with quorum accepts no change');
  cluster.heal();
  await bench.rest(cluster);
  assert.notDeepEqual(bench.agreed(cluster), outvoted, 'the changes of the side with quorum are lost');
  await bench.unharmed(cluster);
}

/**
 * The new ring cuts the messages that are on their way: the engine's own long ones, or others before its short ones.
 */
export async function longMessagesDuringJoin<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  await bench.change(cluster, 1, 2);
  cluster.crash(3);
  await bench.rest(cluster);
  const talker = new CpgProgram(cluster, cluster.node(1), 'long', 1);
  cluster.start(3);
  let joined = Infinity;
  for (let n = 0; n < Math.min(joined + 5, CHANGES); n++) {
    bench.ask(cluster, 1 + (n % 2), 'long');
    if (n % 4 === 0) talker.say(LONG);
    await cluster.run(PACE);
    if (cluster.stable) joined = Math.min(joined, n);
  }
  await bench.rest(cluster);
  await cluster.run(2000);
  bench.agreed(cluster);
  await bench.unharmed(cluster);
}

/** What an operator does to a cluster whose node 3 has made changes. */
type Operation = (cluster: SimulatedCluster, operator: Operator) => Promise<void>;

interface Operator {
  /** Waits for the cluster, unless the operator is in a hurry. */
  pause(): Promise<unknown>;
  /** A program asks for a change on a node that has not met the state. */
  stray(node: NodeId): Promise<void>;
}

async function restart(cluster: SimulatedCluster, id: NodeId): Promise<void> {
  cluster.leave(id);
  assert.ok(await cluster.runUntil(() => cluster.alive(id) === undefined), `node ${id} does not leave`);
  cluster.start(id);
  await cluster.runUntil(() => cluster.node(id).synchronised);
}

/** By the title of their demand. */
export const operations: Readonly<Record<string, Operation>> = {
  'keeps its state when two of three nodes are killed while the third is paused': async (
    cluster,
    { pause, stray },
  ) => {
    for (const id of [1, 2]) {
      cluster.node(3).process.pause(3000);
      cluster.restart(id);
      await pause();
    }
    await cluster.run(2500);
    await stray(1);
    await cluster.run(500);
  },
  'keeps its state in a rolling restart that waits for nothing': async (cluster, { pause }) => {
    for (const id of [1, 2, 3]) {
      await restart(cluster, id);
      await pause();
    }
  },
  'keeps its state while the nodelist grows from 3 to 5 and the network splits': async (
    cluster,
    { pause, stray },
  ) => {
    cluster.list(cluster.ids);
    cluster.partition([1, 3], [2, 4, 5]);
    await cluster.run(3000);
    cluster.restart(2);
    cluster.start(4, 5);
    await cluster.run(3000);
    await stray(4);
    cluster.heal();
    for (const id of [1, 3]) cluster.node(id).reload();
    await pause();
  },
};

async function isDurable<E extends object>(bench: EngineBench<E>): Promise<boolean> {
  const cluster = await bench.cluster({ nodes: 1 });
  await bench.change(cluster, 1);
  return cluster.disk(1).contents.stores.size > 0;
}

/** A state that belongs to programs ends with them. So what counts is what a patient operator would be left with. */
export async function survives<E extends object>(bench: EngineBench<E>, operation: Operation): Promise<void> {
  // Durable state waits for an operator when a majority has lost its files, so its nodes keep theirs.
  const folders = await isDurable(await EngineBench.of(bench.subject));
  const isKept = async (patient: boolean): Promise<boolean> => {
    const cluster = await bench.cluster({ nodes: 5, folders }, undefined, [1, 2, 3]);
    const wrong = [bench.agreed(cluster)];
    await bench.change(cluster, 3, 3);
    const right = bench.state(cluster, 3);
    await operation(cluster, {
      pause: async () => patient && (await cluster.run(8000)),
      stray: async (node) => {
        if (patient || bench.subject.merges) return;
        // A durable engine has read the state from its store, and may build on it.
        if (folders && !isDeepStrictEqual(bench.state(cluster, node), wrong[0])) return;
        bench.ask(cluster, node);
        await cluster.run(PACE * CHANGES);
        const found = bench.state(cluster, node);
        if (!isDeepStrictEqual(found, right)) wrong.push(found);
      },
    });
    await bench.rest(cluster);
    const before = bench.agreed(cluster);
    const kept = !wrong.some((state) => isDeepStrictEqual(state, before));
    await bench.change(cluster, 1, 2);
    assert.notDeepEqual(bench.agreed(cluster), before, 'it accepts no change afterwards');
    await bench.unharmed(cluster);
    return kept;
  };
  assert.ok((await isKept(false)) || !(await isKept(true)), 'what was agreed on is lost');
}
