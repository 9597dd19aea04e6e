import type { SocketTransportName } from '@coterie/testkit';
import type { ScenarioSet } from './scenario-set.js';
import type { Scenario } from './scenario.js';
import { EventCount, arm, formatFault, parseFault } from './single-fault.js';
import { SmallCluster } from './small-cluster.js';

/** Events count until this many milliseconds after the end of a scenario: the programs still have to hear of it. */
const TAIL = 5;

/** Virtual milliseconds within which every scenario ends. */
const MAX_DURATION_MS = 10_000;

/** Every fault at every event of a scenario. One run without a fault counts the events. */
export function faultsOf(scenario: Scenario, transport?: SocketTransportName): ScenarioSet {
  return {
    name: scenario.name,
    async *variants(nodes) {
      for (const fault of (await countEvents(scenario, nodes, transport)).faults(transport !== undefined))
        yield formatFault(fault);
    },
    async play(cluster, variant) {
      const fault = parseFault(variant);
      if (fault === undefined) return false;
      await scenario.prepare(cluster);
      const struck = arm(cluster.world, fault);
      scenario.begin(cluster);
      return cluster.world.runUntil(struck, MAX_DURATION_MS);
    },
  };
}

async function countEvents(
  scenario: Scenario,
  nodes: number,
  transport: SocketTransportName | undefined,
): Promise<EventCount> {
  const cluster = new SmallCluster(nodes, transport);
  const { world } = cluster;
  await scenario.prepare(cluster);
  const events = new EventCount(world);
  scenario.begin(cluster);
  await cluster.until(() => {
    events.look();
    return scenario.over?.(cluster) ?? cluster.settled;
  });
  const end = world.now + TAIL;
  await cluster.until(() => {
    events.look();
    return world.now >= end;
  });
  return events;
}
