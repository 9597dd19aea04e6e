import type { Prng, SimulatedCluster } from '@coterie/testkit';

/** One fault. A state in memory survives only if a node that has it stays up, so node 1 then does. */
export function strike(c: SimulatedCluster, random: Prng, durable: boolean): void {
  const id = random.pick(durable ? c.ids : c.ids.slice(1));
  const others = c.ids.filter((other) => other !== id);
  const faults = [
    () => c.partition([id], others),
    () => c.partition([id, others[0]!], others.slice(1)),
    () => (c.heal(), c.network.calm()),
    () => (c.heal(), c.network.calm()),
    () => c.network.losses.push({ rate: 0.1 }),
    () => c.alive(id)?.process.pause(random.pick([300, 2500])),
    () => c.nodes.forEach(({ clients }) => clients.forEach((client) => client.disconnect())),
    () => (durable || isEverywhere(c)) && c.restart(id),
    () => durable && c.ids.forEach((each) => c.restart(each)),
  ];
  random.pick(faults)();
}

function isEverywhere(c: SimulatedCluster): boolean {
  const ready = c.nodes.every(({ executive }) => executive.database.get('runtime.state.ready')?.value === 1);
  return ready && c.stable && c.node(1).view?.members.length === c.ids.length;
}
