import type { NodeId } from '@coterie/contract';
import type { Totem, TotemSettings } from '@coterie/totem';
import { World, type SimulatedNode } from './simulation.js';

/** The timeouts of members, of generated configurations, and of corosync. */
export const TIMEOUTS = {
  members: { token: 400, tokenWarning: 0, tokenRetransmit: 95, hold: 66, consensus: 480, tokenMax: 6400 },
  daemons: { failureTimeout: 3000 },
  corosync: {},
} as const satisfies Record<string, Partial<TotemSettings>>;

/** A number is the rate of packet loss in each direction, and `inbound` that of the packets to the node. */
export type Fault = 'cut' | 'mute' | 'deaf' | 'pause' | number | { readonly inbound: number };

/** A ring with majority quorum, without an executive, in which some nodes have faults. */
export class SickRing {
  readonly world: World;
  /** Each time that a healthy node lost quorum or another healthy node. */
  readonly problems: string[] = [];
  /** How often a majority installed a ring while another running node was still quorate. */
  lateResignations = 0;
  /** The nodes that have had a fault. */
  readonly sick = new Set<NodeId>();
  /** How long a dead node stalls the ring, in milliseconds. */
  readonly failover: number;
  /** The evidence against each node that any node has ever reported as quarantined. */
  readonly blamed = new Map<NodeId, string>();
  readonly impaired = new Set<NodeId>();
  /** The nodes that have yet to get their votes. */
  readonly lackingVotes = new Set<NodeId>();
  /** Whether a node forms a new ring after its timeouts were reloaded, as the executive makes it. */
  followsReloads = true;
  private readonly quorate = new Set<SimulatedNode>();
  private readonly drops = new Map<NodeId, (from: NodeId, to: NodeId) => boolean>();

  constructor(seed: number, size: number, settings: Partial<TotemSettings>) {
    const ids = Array.from({ length: size }, (_, i) => i + 1);
    const votes = new Map(ids.map((id) => [id, 1]));
    const world = (this.world = new World(seed, ids, { votes, seqnoUnchangedConst: 8, ...settings }));
    world.filter = (from, to) => [from, to].some((id) => this.drops.get(id)?.(from, to));
    world.onRing = (node) => this.installed(node);
    world.upcalls = (node) => ({
      quorum: () => ({ possible: (nodes) => 2 * nodes.length > size, resign: () => this.resigned(node) }),
      quarantined: (id, evidence) => void (evidence && this.blamed.set(id, evidence)),
      timeoutsOutdated: (reason) => {
        if (reason === 'timeoutsChanged' && this.followsReloads) this.totem(node.id).gather(reason);
      },
      lacksVote: () => this.lackingVotes.has(node.id),
      isImpaired: () => this.impaired.has(node.id),
    });
    world.startAll();
    this.run(500 + world.random.below(1000));
    this.problems.length = 0;
    const { token, consensus } = this.totem(1).failureTimeouts;
    this.failover = token + consensus;
  }

  get now(): number {
    return this.world.schedule.now;
  }

  totem(id: NodeId): Totem {
    return this.world.nodes.get(id)!.totem as Totem;
  }

  run(milliseconds: number): void {
    this.world.schedule.runFor(milliseconds);
  }

  /** Returns the milliseconds until exactly these nodes have a synchronised ring, or Infinity after `limit`. */
  timeToRing(members: readonly NodeId[], limit = 60_000): number {
    const began = this.now;
    const hasRing = (id: NodeId): boolean => {
      const node = this.world.nodes.get(id)!;
      return (
        node.synchronised && node.totem.state === 'operational' && node.members.join() === members.join()
      );
    };
    for (; !members.every(hasRing); this.run(10)) if (this.now - began > limit) return Infinity;
    return this.now - began;
  }

  /**
   * Lets a healthy node send five messages a second. Returns the share that another one has delivered within half a
   * second, and the longest delay.
   */
  write(milliseconds: number): { prompt: number; stall: number } {
    const [writer, reader] = [...this.world.nodes.values()].filter(({ id }) => !this.sick.has(id));
    const dueAt: number[] = [];
    const delays: number[] = [];
    let [sent, read] = [0, reader!.log.length];
    for (let step = 0; step < milliseconds / 50; step++) {
      if (step % 4 === 0) dueAt.push(this.now);
      while (sent < dueAt.length && writer!.send(10)) sent++;
      this.run(50);
      for (; read < reader!.log.length; read++)
        if (reader!.log[read]!.kind === 'deliver') delays.push(this.now - dueAt[delays.length]!);
    }
    return { prompt: delays.filter((ms) => ms <= 500).length / dueAt.length, stall: Math.max(...delays) };
  }

  /** Strikes once in each period, for `duration` milliseconds in all. */
  repeat(id: NodeId, fault: Fault, milliseconds: number, period: number, duration: number): void {
    this.sick.add(id);
    for (let at = 0; at < duration; at += period)
      this.world.schedule.after(at, () => this.strike(id, fault, Math.min(milliseconds, duration - at)));
  }

  /** @param skewMs each direction of each link returns up to this much later, as ARP and knet's pings make it */
  strike(id: NodeId, fault: Fault, milliseconds: number, skewMs = 0): void {
    const { ids, nodes, random } = this.world;
    this.sick.add(id);
    if (fault === 'pause') return nodes.get(id)!.process.pause(milliseconds);
    const ends = ids.map(() => ids.map(() => this.now + milliseconds + skewMs * random.next()));
    this.drops.set(id, (from, to) => {
      if (this.now >= ends[from - 1]![to - 1]!) return false;
      if (typeof fault === 'number') return random.chance(fault);
      if (typeof fault === 'object') return id === to && random.chance(fault.inbound);
      return fault === 'cut' || id === (fault === 'mute' ? from : to);
    });
  }

  private installed(node: SimulatedNode): void {
    const { ids, nodes } = this.world;
    const missing = [...nodes.values()].filter(({ id }) => !node.members.includes(id));
    for (const { id } of missing)
      if (!this.sick.has(id) && !this.sick.has(node.id)) this.report(`node ${node.id} lost node ${id}`);
    if (2 * node.members.length <= ids.length) return this.resigned(node);
    this.quorate.add(node);
    for (const other of missing) {
      const wasPaused = this.now - other.process.pausedUntil < this.failover;
      if (this.quorate.has(other) && !wasPaused) this.lateResignations++;
    }
  }

  private resigned(node: SimulatedNode): void {
    if (this.quorate.delete(node) && !this.sick.has(node.id)) this.report(`node ${node.id} lost quorum`);
  }

  private report(problem: string): void {
    this.problems.push(`${Math.round(this.now)} ms: ${problem}`);
  }
}
