import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { TOKEN } from './small-cluster.js';

/** One fault at one event. */
export interface SingleFault {
  readonly kind: string;
  /** A node, or sender and receiver of a link: `1-2`. */
  readonly target: string;
  /** The number of the event, from 1: callbacks that the node has run, or packets sent by the node or on the link. */
  readonly index: number;
}

/** Faults that strike a node at one of its callbacks. */
const nodeFaults: Readonly<Record<string, (world: SimulatedCluster, id: NodeId) => void>> = {
  kill: (world, id) => world.crash(id),
  goodbye: (world, id) => world.kill(id),
  restart(world, id) {
    world.crash(id);
    world.start(id);
  },
  interface: (world, id) => world.node(id).interfaceChanged(),
  'pause1.5': (world, id) => world.node(id).process.pause(1.5 * TOKEN),
  // The node resumes while the others synchronise on a ring without it, which takes them 2.2 token timeouts.
  'pause2.25': (world, id) => world.node(id).process.pause(2.25 * TOKEN),
  pause3: (world, id) => world.node(id).process.pause(3 * TOKEN),
};

/** Also for transports with sockets: the first link of the node fails. */
const linkFaults: typeof nodeFaults = {
  unplug: (world, id) => cutLink(world, id, true),
  deafen: (world, id) => cutLink(world, id, false),
};

function cutLink(world: SimulatedCluster, id: NodeId, bothWays: boolean): void {
  for (const other of world.ids) {
    world.network.cutOneWay(other, id, 0);
    if (bothWays) world.network.cutOneWay(id, other, 0);
  }
}

/** The node crashes while it sends a packet, and that packet is lost. */
const CUT_SHORT = 'cut-short';

/** Faults that strike a packet: by how many milliseconds each copy of it is late. */
const packetFaults: Readonly<Record<string, readonly number[]>> = {
  drop: [],
  duplicate: [0, 0],
  delay: [0.5 * TOKEN],
  // The second copy may reach another ring.
  replay: [0, 1.5 * TOKEN],
};

export function formatFault({ kind, target, index }: SingleFault): string {
  return `${kind}/${target}@${index}`;
}

/** Reads what {@link formatFault} wrote; undefined for anything else. */
export function parseFault(text: string): SingleFault | undefined {
  const [, kind = '', target = '', index] = /^([\w.-]+)\/(\d+(?:-\d+)?)@([1-9]\d*)$/.exec(text) ?? [];
  const known = target.includes('-')
    ? Object.hasOwn(packetFaults, kind)
    : kind === CUT_SHORT || Object.hasOwn({ ...nodeFaults, ...linkFaults }, kind);
  return known ? { kind, target, index: Number(index) } : undefined;
}

/** Counts the events of a cluster from now on. */
export class EventCount {
  private readonly before: ReadonlyMap<NodeId, number>;
  private readonly runs = new Map<NodeId, number>();
  /** By sender, and by sender and receiver. */
  private readonly packets = new Map<string, number>();

  constructor(private readonly world: SimulatedCluster) {
    this.before = runsOf(world);
    world.network.filter = (from, to) => {
      for (const target of [`${from}`, `${from}-${to}`])
        this.packets.set(target, (this.packets.get(target) ?? 0) + 1);
      return true;
    };
  }

  /** To be called after every event. */
  look(): void {
    for (const [id, runs] of runsOf(this.world)) this.runs.set(id, runs - (this.before.get(id) ?? 0));
  }

  /** Every fault at every event so far. @param sockets has the transport some? */
  *faults(sockets: boolean): Generator<SingleFault> {
    const ofNodes = Object.keys({ ...nodeFaults, ...(sockets ? linkFaults : {}) });
    for (const [id, runs] of this.runs) for (const kind of ofNodes) yield* each(kind, `${id}`, runs);
    for (const [target, sent] of this.packets) {
      const kinds = target.includes('-') ? Object.keys(packetFaults) : [CUT_SHORT];
      for (const kind of kinds) yield* each(kind, target, sent);
    }
  }
}

/** Prepares a fault for an event from now on. To be called after every event: true once it has struck. */
export function arm(world: SimulatedCluster, fault: SingleFault): () => boolean {
  const { kind, target, index } = fault;
  const done = () => world.note(formatFault(fault));
  if (target.includes('-')) return armPacket(world, target, index, packetFaults[kind]!, done);
  if (kind === CUT_SHORT) return armSender(world, Number(target), index, done);
  return armNode(world, Number(target), index, { ...nodeFaults, ...linkFaults }[kind]!, done);
}

function armNode(
  world: SimulatedCluster,
  id: NodeId,
  index: number,
  hit: (world: SimulatedCluster, id: NodeId) => void,
  done: () => void,
): () => boolean {
  const before = runsOf(world).get(id) ?? 0;
  return () => {
    const node = world.alive(id);
    if (node === undefined || node.process.runs - before < index) return false;
    done();
    hit(world, id);
    return true;
  };
}

function armSender(world: SimulatedCluster, id: NodeId, index: number, done: () => void): () => boolean {
  let sent = 0;
  world.network.filter = (from) => {
    if (from !== id) return true;
    if (++sent === index) {
      done();
      world.crash(id);
    }
    return sent < index;
  };
  return () => sent >= index;
}

function armPacket(
  world: SimulatedCluster,
  link: string,
  index: number,
  late: readonly number[],
  done: () => void,
): () => boolean {
  const { network, schedule } = world;
  let sent = 0;
  network.filter = (from, to, bytes, route) => {
    // Later copies of the packet pass here too, and must not be counted.
    if (`${from}-${to}` !== link || sent >= index || ++sent < index) return true;
    done();
    const copy = bytes.slice();
    for (const delay of late) schedule.after(delay, () => network.carry(from, to, copy, 0, route));
    return false;
  };
  return () => sent >= index;
}

function runsOf({ nodes }: SimulatedCluster): Map<NodeId, number> {
  return new Map(nodes.map(({ id, process }) => [id, process.runs]));
}

function* each(kind: string, target: string, count: number): Generator<SingleFault> {
  for (let index = 1; index <= count; index++) yield { kind, target, index };
}
