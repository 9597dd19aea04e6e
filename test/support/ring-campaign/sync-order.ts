import type { NodeId } from '@coterie/sdk';
import { MCAST_ENCAPSULATED } from '@coterie/totem/internal';
import type { Checker, SimulatedCluster, TraceEvent } from '@coterie/testkit';
import type { ScenarioSet } from './scenario-set.js';
import { messageHeader } from './message-header.js';

/** Number of services whose synchronisation is ordered. More would give too many orders. */
const SERVICES = 4;

/** For each service, the order in which the nodes synchronise it. */
type Order = readonly (readonly NodeId[])[];

/** Separate nodes merge and synchronise their services in every possible order, such as `132-213-123-321`. */
export const syncOrders: ScenarioSet = {
  name: 'order',
  *variants(nodes) {
    for (const order of orders(nodes)) yield format(order);
  },
  async play(cluster, variant) {
    const { world, nodes } = cluster;
    const order = [...orders(nodes)].find((each) => format(each) === variant);
    if (order === undefined) return false;
    await cluster.form();
    await cluster.split(...world.ids.map((id) => [id]));
    const turns = new SyncTurns(world, order);
    world.trace.attach(turns);
    world.network.heal();
    await cluster.until(() => turns.over);
    return true;
  },
};

/**
 * Makes the nodes synchronise in a given order on the next ring of all. A node sends for a service once it has received
 * all messages about the service before, so those are held back until it is the node's turn. Attach this to the trace.
 */
class SyncTurns implements Checker {
  private readonly turns: NodeId[];
  /** Nodes that have sent the list of their services, which needs no turn. */
  private readonly begun = new Set<NodeId>();
  private installed = false;
  private last: TraceEvent | undefined;
  /** Numbers of the last messages about the current service, and about the one before. */
  private latest = 0;
  private heard = 0;

  constructor(
    private readonly world: SimulatedCluster,
    order: Order,
  ) {
    this.turns = order.flat();
    world.network.filter = (_, to, bytes) => this.mayHear(to, bytes);
  }

  /** Have all nodes had their turns? */
  get over(): boolean {
    return this.turns.length === 0;
  }

  observe(event: TraceEvent): void {
    const { length } = this.world.ids;
    if (event.kind === 'regular' && event.members.length === length) this.installed = true;
    if (!this.installed || event.kind !== 'originate') return;
    this.latest = event.seq;
    // All packets of one token visit belong to one turn.
    const more = event.node === this.last?.node && event.at === this.last.at;
    this.last = event;
    if (more) return;
    if (this.begun.size < length) this.begun.add(event.node);
    else if (event.node === this.turns[0]) this.turns.shift();
  }

  finish(): void {}

  private mayHear(node: NodeId, bytes: Uint8Array): boolean {
    if (!this.installed || this.over) return true;
    const header = messageHeader(bytes);
    if (header === undefined || header.encapsulated === MCAST_ENCAPSULATED) return true;
    const { length } = this.world.ids;
    if (this.begun.size === length && this.turns.length % length === 0) this.heard = this.latest;
    return node === this.turns[0] && header.seq <= this.heard;
  }
}

function* orders(nodes: number, services = SERVICES): Generator<Order> {
  if (services === 0) yield [];
  else
    for (const first of permutations(Array.from({ length: nodes }, (_, i) => i + 1)))
      for (const rest of orders(nodes, services - 1)) yield [first, ...rest];
}

function format(order: Order): string {
  return order.map((nodes) => nodes.join('')).join('-');
}

function* permutations(of: readonly NodeId[]): Generator<readonly NodeId[]> {
  if (of.length === 0) yield [];
  for (const first of of)
    for (const rest of permutations(of.filter((each) => each !== first))) yield [first, ...rest];
}
