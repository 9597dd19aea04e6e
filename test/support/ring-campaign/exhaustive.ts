import type { SocketTransportName } from '@coterie/testkit';
import type { ScenarioSet } from './scenario-set.js';
import { conclude, type Run } from './run.js';
import { faultsOf } from './scenario-faults.js';
import { linkScenarios, scenarios } from './scenario.js';
import { parseScheduleName, scheduleName } from './schedule-name.js';
import { SmallCluster, TOKEN } from './small-cluster.js';
import { syncOrders } from './sync-order.js';

/** Numbers of nodes in the clusters. */
const SIZES = [2, 3];
/** Programs continue sending for this many milliseconds after a fault, so that nodes notice a lost token. */
const AFTERMATH = 1.5 * TOKEN;

/** The result of a systematic schedule. */
export interface ExhaustiveOutcome extends Run {
  /** The name with which you can replay exactly this schedule, such as `merge-1/3/kill/2@157`. */
  readonly name: string;
}

/**
 * Returns the name prefixes of the systematic schedules. Each prefix consists of a scenario and a number of nodes, such
 * as `merge-1/3`. With a transport that uses sockets, it also names the transport, as in `knet-merge-1/3`.
 */
export function exhaustiveScenarios(transport?: SocketTransportName): readonly string[] {
  return SIZES.flatMap((nodes) =>
    scenarioSets(nodes, transport).map(({ name }) => scheduleName(`${name}/${nodes}`, transport)),
  );
}

/**
 * Yields the names of the systematic schedules. These schedules inject every fault at every event of every scenario,
 * and try every order in which the nodes can synchronise. Listing the names for a scenario runs that scenario once,
 * which takes a few milliseconds.
 * @param of the prefixes to list, from {@link exhaustiveScenarios}; by default, all of them
 * @throws RangeError if a scenario does not exist
 */
export async function* exhaustiveNames(of = exhaustiveScenarios()): AsyncGenerator<string> {
  for (const prefix of of) {
    const { set, nodes } = find(prefix);
    for await (const variant of set.variants(nodes)) yield `${prefix}/${variant}`;
  }
}

/**
 * Runs one systematic schedule, and then lets the cluster recover. The same name always produces exactly the same
 * events.
 * @throws RangeError if there is no such schedule
 */
export async function runNamed(name: string): Promise<ExhaustiveOutcome> {
  const { set, nodes, variant, transport } = find(name);
  const cluster = new SmallCluster(nodes, transport);
  const { world, workload } = cluster;
  if (!(await set.play(cluster, variant))) throw new RangeError(`there is no schedule '${name}'`);
  await world.run(AFTERMATH);
  const { links } = cluster;
  return { name, ...(await conclude({ world, workload, token: TOKEN, links })) };
}

function scenarioSets(nodes: number, transport: SocketTransportName | undefined): readonly ScenarioSet[] {
  if (transport !== undefined) return linkScenarios(nodes).map((scenario) => faultsOf(scenario, transport));
  return [...scenarios(nodes).map((scenario) => faultsOf(scenario)), syncOrders];
}

function find(name: string) {
  const { transport, rest } = parseScheduleName(name);
  const [scenario, size, ...variant] = rest.split('/');
  for (const nodes of SIZES) {
    const set = scenarioSets(nodes, transport).find((each) => each.name === scenario && `${nodes}` === size);
    if (set !== undefined) return { set, nodes, variant: variant.join('/'), transport };
  }
  throw new RangeError(`there is no scenario '${name}'`);
}
