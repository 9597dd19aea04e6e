import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import {
  Cluster,
  Request,
  ServiceEngine,
  definePlugin,
  inject,
  raw,
  rest,
  struct,
  u32,
  type EngineIdentity,
  type Infer,
  type Plugin,
} from '@coterie/sdk';
import { deliveryHandlers, requestHandlers } from '@coterie/sdk/host';
import type { EngineDefinition } from '@coterie/sdk/define';
import { Prng } from '../simulation/prng.js';
import { keepsAcknowledged } from './acknowledgements.js';
import { subjectOf, type DefinitionSubject } from './definition-subject.js';
import type { Demand } from './demand.js';
import { EngineBench, type EngineSubject } from './engine-bench.js';
import { longMessagesDuringJoin, operations, quorateSideWins, survives } from './operations.js';
import { packageUnderTest } from './package-under-test.js';
import { rollsOutAndBack } from './rollout.js';

export type { EngineSubject } from './engine-bench.js';

/** Frames or messages of chance that an engine gets for each of its handlers. */
const NONSENSE = 200;
const MAX_GARBAGE_BYTES = 300;
/** Schedules in which the ring changes while members synchronise. */
const UNREST = 5;
const DETERMINISTIC = 'is deterministic: the same seed gives the same run';

/**
 * Returns the conformance tests for an engine with a replicated state. They run on simulated clusters of three or more
 * nodes.
 *
 * @example for (const { title, run } of engineConformance(subject)) it(title, run);
 */
export function engineConformance<D extends EngineDefinition, Earlier extends EngineDefinition = D>(
  subject: DefinitionSubject<D, Earlier>,
): readonly Demand[];
export function engineConformance<E extends object>(subject: EngineSubject<E>): readonly Demand[];
export function engineConformance(
  subject: DefinitionSubject<EngineDefinition> | EngineSubject<object>,
): readonly Demand[] {
  if (!('definition' in subject)) return demandsOn(subject);
  const errors: unknown[] = [];
  const demands = [
    // A transaction runs on one node, so it need not be deterministic.
    ...demandsOn(subjectOf(subject, (error) => errors.push(error))).filter(
      ({ title }) => title !== DETERMINISTIC,
    ),
    { title: 'rolls out node by node, rolls back, and migrates', run: () => rollsOutAndBack(subject) },
  ];
  return demands.map(({ title, run }) => ({
    title,
    run: async () => {
      errors.length = 0;
      await run().catch((error: unknown) => errors.push(error));
      // A call that has failed explains best why a demand was not met.
      if (errors.length > 0) throw errors[0];
    },
  }));
}

function demandsOn<E extends object>(subject: EngineSubject<E>): readonly Demand[] {
  const { folder } = subject;
  const on = (title: string, run: (bench: EngineBench<E>) => Promise<void>): Demand => ({
    title,
    run: async () => run(await EngineBench.of(subject)),
  });
  return [
    ...(folder === undefined
      ? []
      : [
          {
            title: 'passes the checks that a daemon makes before it runs a plugin',
            run: async () => void (await packageUnderTest(folder, subject)),
          },
        ]),
    on('does the same on every member, in the same order', sameEverywhere),
    on('lets members that were apart agree again', healed),
    on('gives a node that starts what the others have', restarted),
    on('keeps the changes of the side that had quorum', quorateSideWins),
    ...(subject.acknowledges ? [on('loses no acknowledged change in a partition', keepsAcknowledged)] : []),
    on('agrees when a node joins amid long messages', longMessagesDuringJoin),
    ...Object.entries(operations).map(([title, operation]) =>
      on(title, (bench) => survives(bench, operation)),
    ),
    on('agrees whatever happens while it synchronises', unrest),
    on('agrees at each step while its nodes are upgraded', upgraded),
    on('survives malformed requests', hostileRequests),
    on('survives malformed messages', hostileMessages),
    on('leaves the ring when it is asked to', leaves),
    on(DETERMINISTIC, deterministic),
  ];
}

async function sameEverywhere<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  const before = bench.agreed(cluster);
  for (let round = 0; round < 3; round++) await bench.change(cluster, 1, 2, 3);
  for (const id of [2, 1, 3]) await bench.change(cluster, id);
  assert.notDeepEqual(bench.agreed(cluster), before, 'what the programs asked for changed nothing');
  await bench.unharmed(cluster);
}

async function healed<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 5 });
  await bench.change(cluster, 1, 3);
  cluster.partition([1, 2], [3, 4, 5]);
  await bench.rest(cluster);
  await bench.change(cluster, 1, 3, 2);
  bench.agreed(cluster, [1, 2]);
  bench.agreed(cluster, [3, 4, 5]);
  cluster.heal();
  await bench.rest(cluster);
  bench.agreed(cluster);
  await bench.change(cluster, 1, 4);
  bench.agreed(cluster);
  await bench.unharmed(cluster);
}

async function restarted<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  const empty = bench.agreed(cluster);
  await bench.change(cluster, 1, 2);
  for (const id of [3, 1]) {
    cluster.crash(id);
    await bench.rest(cluster);
    await bench.change(cluster, 2);
    cluster.start(id);
    await bench.rest(cluster);
    assert.notDeepEqual(bench.agreed(cluster), empty, 'what was agreed on is lost');
  }
  await bench.unharmed(cluster);
}

async function unrest<E extends object>(bench: EngineBench<E>): Promise<void> {
  for (let seed = 1; seed <= UNREST; seed++) {
    const cluster = await bench.cluster({ nodes: 4, seed });
    const random = new Prng(seed);
    for (let step = 0; step < 8; step++) {
      const { id } = random.pick(cluster.nodes);
      if (random.chance(0.2) && cluster.nodes.length > 1) cluster.crash(id);
      else if (random.chance(0.4)) cluster.partition([1, random.pick([2, 3])], [4, random.pick([2, 3])]);
      else cluster.heal();
      for (const down of cluster.ids)
        if (cluster.alive(down) === undefined && random.chance(0.5)) cluster.start(down);
      for (const node of cluster.nodes) bench.ask(cluster, node.id);
      await cluster.run(random.pick([20, 300, 1000, 2300, 2500, 3500]));
    }
    cluster.heal();
    for (const down of cluster.ids) if (cluster.alive(down) === undefined) cluster.start(down);
    await bench.rest(cluster);
    await bench.change(cluster, ...cluster.ids);
    bench.agreed(cluster);
    await bench.unharmed(cluster);
  }
}

async function upgraded<E extends object>(bench: EngineBench<E>): Promise<void> {
  const old = new Map([1, 2, 3].map((id) => [id, bench.earlier]));
  const cluster = await bench.cluster({ nodes: 3 }, old);
  await bench.change(cluster, 1, 2, 3);
  const before = bench.agreed(cluster);
  for (const id of [3, 1, 2]) {
    cluster.leave(id);
    assert.ok(await cluster.runUntil(() => cluster.alive(id) === undefined), `node ${id} does not leave`);
    old.delete(id);
    cluster.start(id);
    await bench.rest(cluster);
    bench.agreed(cluster);
    await bench.change(cluster, 1, 2, 3);
    assert.notDeepEqual(bench.agreed(cluster), before, 'what was agreed on is lost');
  }
  await bench.unharmed(cluster);
}

async function hostileRequests<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  const random = new Prng(1);
  for (const { id } of requestHandlers(bench.subject.engine)) {
    const program = cluster.node(1).connect(bench.identity.service);
    for (let n = 0; n < NONSENSE; n++) program.request(id, raw, nonsense(random));
    await cluster.run(1000);
    program.disconnect();
  }
  bench.agreed(cluster);
  await bench.change(cluster, 1, 2);
  bench.agreed(cluster);
  await bench.unharmed(cluster);
}

async function hostileMessages<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 }, new Map([[3, { plugin: stranger(bench.identity) }]]));
  const random = new Prng(1);
  const program = cluster.node(3).connect(bench.identity.service);
  for (const { fn } of deliveryHandlers(bench.subject.engine)) {
    for (let n = 0; n < NONSENSE; n++) program.request(0, Nonsense, { fn, bytes: nonsense(random) });
    await cluster.run(1000);
  }
  bench.agreed(cluster, [1, 2]);
  await bench.change(cluster, 1, 2);
  bench.agreed(cluster, [1, 2]);
  await bench.unharmed(cluster, [1, 2]);
}

async function leaves<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  await bench.change(cluster, 1, 2, 3);
  const node = cluster.node(2);
  cluster.leave(2);
  assert.ok(await cluster.runUntil(() => !node.alive), 'it still runs a minute later');
  assert.deepEqual(node.ending?.kind, 'asked', node.ending?.reason);
  const harm = node.log.filter((line) => / threw: | did not stop: /.test(line));
  assert.ok(harm.length === 0, harm.join('\n'));
  await bench.rest(cluster);
  await bench.change(cluster, 1, 3);
  bench.agreed(cluster);
}

/** Time and chance have to come from the ports Clock, Timers and Random. */
async function deterministic<E extends object>(bench: EngineBench<E>): Promise<void> {
  const one = await packetsOf(bench.subject);
  const other = await packetsOf(bench.subject);
  const [longer, shorter] = one.length < other.length ? [other, one] : [one, other];
  const at = longer.findIndex((packet, n) => packet !== shorter[n]);
  assert.ok(at < 0, `the same seed gave another run:\n${one[at]}, and then\n${other[at]}`);
}

/** What the nodes send in a run, whole: the trace knows a sample of each packet only. */
async function packetsOf<E extends object>(subject: EngineSubject<E>): Promise<readonly string[]> {
  const packets: string[] = [];
  // A bench of its own, so that the changes have the same numbers.
  const bench = await EngineBench.of(subject);
  const cluster = await bench.cluster({ nodes: 3, seed: 7 });
  cluster.network.filter = (from, to, bytes) => {
    const content = createHash('sha256').update(bytes).digest('hex').slice(0, 16);
    packets.push(
      `${cluster.now.toFixed(3)} ms: node ${from} sends node ${to} ${bytes.length} bytes ${content}`,
    );
    return true;
  };
  await bench.change(cluster, 1, 2, 3);
  cluster.restart(1);
  await bench.rest(cluster);
  await bench.change(cluster, 3, 2, 1);
  return packets;
}

/** From all zero to all chance: what is mostly zero gets past the checks of lengths, and means something odd. */
function nonsense(random: Prng): Uint8Array {
  const density = random.pick([0, 0.02, 0.3, 1]);
  const length = random.below(MAX_GARBAGE_BYTES);
  return Uint8Array.from({ length }, () => (random.chance(density) ? random.below(256) : 0));
}

const Nonsense = struct({ fn: u32, bytes: rest });

/** What goes by the engine's name on a node that sends the others whatever it likes. */
function stranger({ name, service }: EngineIdentity): Plugin {
  @ServiceEngine({ name, service })
  class Stranger {
    constructor(@inject(Cluster) private readonly cluster: Cluster) {}

    @Request(0, Nonsense, { flowControl: true, oneWay: true })
    say({ fn, bytes }: Infer<typeof Nonsense>): void {
      this.cluster.multicast(fn, raw, bytes);
    }
  }
  return definePlugin({ engines: [Stranger] });
}
