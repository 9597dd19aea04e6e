import type { NodeId } from '@coterie/sdk';
import type { Prng, SimulatedNode } from '@coterie/testkit';
import type { SimulatedSite } from './simulated-site.js';

const DAY_MS = 86_400_000;
const DOWNTIME_MS = 3_600_000;
/** A node that has ended starts again after one of these times, or at the repair. */
const RESTART_DELAYS_MS = [0, 300, 3000, Infinity];

/** What can go wrong, while the promises still hold: no disk is lost, and at most one clock is wrong. */
export class Faults {
  /** Each gets the node at which the event has happened, and returns true if the ring will change. */
  readonly kinds = {
    cutOff: (node: NodeId) => this.cut([node]),
    cutOffOthers: (node: NodeId) => this.cut(this.minorityWithout(node)),
    loseMessages: (node: NodeId) => {
      const [to] = this.minorityWithout(node);
      this.site.cluster.network.losses.push({ rate: 1, to: to!, kinds: ['message'] });
      this.isNetworkBad = true;
      return false;
    },
    losePackets: () => {
      this.site.cluster.network.losses.push({ rate: 0.05 });
      this.isNetworkBad = true;
      return false;
    },
    heal: () => (this.heal(), true),
    pause: (node: NodeId) => {
      const milliseconds = this.site.random.pick([300, 2500]);
      this.site.cluster.alive(node)?.process.pause(milliseconds);
      return milliseconds > 1000;
    },
    disconnect: (node: NodeId) => {
      this.soon(() => this.site.cluster.alive(node)?.clients.forEach((client) => client.disconnect()));
      return false;
    },
    stop: (node: NodeId) => this.end([node], 'leave'),
    kill: (node: NodeId) => this.end([node], 'kill'),
    crash: (node: NodeId) => this.end([node], 'crash'),
    powerLossOfRing: (node: NodeId) => this.end(this.site.cluster.alive(node)?.view?.members ?? [], 'crash'),
    powerLossOfAll: () => {
      const { site } = this;
      const ended = this.end(site.cluster.ids, 'crash');
      if (ended && site.random.chance(0.3)) site.skip(DOWNTIME_MS);
      return ended;
    },
    hangDisk: (node: NodeId) => (this.site.cluster.disk(node).hang(), false),
    hangDisksOfMinority: (node: NodeId) => {
      for (const each of this.minorityWithout(node)) this.site.cluster.disk(each).hang();
      return false;
    },
    wrongClock: () => {
      const errorMs = this.site.random.pick([30 * DAY_MS, 30 * DAY_MS, -30 * DAY_MS, 60_000, -60_000, 0]);
      this.site.setClockError(this.outlier, errorMs);
      return false;
    },
  } as const;
  /** The node whose clock may be wrong. */
  private readonly outlier: NodeId;
  private cutOff: readonly NodeId[] = [];
  private isNetworkBad = false;
  private readonly leaving = new WeakSet<SimulatedNode>();
  /** For state in memory: a node has ended since the cluster was healthy. */
  private hasEnded = false;
  /** Counts the repairs. Each cancels the restarts that are pending. */
  private repairs = 0;

  constructor(private readonly site: SimulatedSite) {
    this.outlier = site.random.pick(site.cluster.ids);
  }

  /** A node on which writes must succeed although the faults last. Undefined: no majority of the voters is up, connected and able to write. */
  get serving(): NodeId | undefined {
    const { cluster, voters } = this.site;
    const sound = cluster.nodes.filter(
      (node) =>
        voters.includes(node.id) &&
        !this.leaving.has(node) &&
        !this.cutOff.includes(node.id) &&
        !cluster.disk(node.id).isHung,
    );
    return this.isNetworkBad || 2 * sound.length <= voters.length ? undefined : sound[0]!.id;
  }

  /** Ends the faults, except that of the clock, and starts the nodes in any order. */
  async repair(): Promise<void> {
    const { cluster, random } = this.site;
    this.repairs++;
    this.heal();
    for (const node of cluster.ids) cluster.disk(node).resume();
    for (const node of shuffled(cluster.ids, random)) {
      if (cluster.alive(node) !== undefined) continue;
      this.site.start(node);
      await cluster.run(random.pick([0, 500, 1500]));
    }
    // A node that was asked to stop may still be handing over.
    await this.site.until('healthy cluster after the repair', () => {
      for (const node of cluster.ids) this.site.start(node);
      return this.site.isHealthy && !cluster.nodes.some((node) => this.leaving.has(node));
    });
    this.hasEnded = false;
  }

  private heal(): void {
    this.site.cluster.network.calm();
    this.cutOff = [];
    this.isNetworkBad = false;
  }

  private cut(nodes: readonly NodeId[]): boolean {
    const { cluster } = this.site;
    this.cutOff = nodes;
    cluster.network.partition(
      nodes,
      cluster.ids.filter((node) => !nodes.includes(node)),
    );
    return true;
  }

  /** Returns a minority of the voters, and any number of non-voters. */
  private minorityWithout(node: NodeId): NodeId[] {
    const { cluster, random, voters } = this.site;
    const others = voters.filter((other) => other !== node);
    const first = random.below(others.length);
    const nonVoters = cluster.ids.filter(
      (other) => other !== node && !voters.includes(other) && random.chance(0.7),
    );
    return [...others.slice(first, first + 1 + random.below(voters.length >> 1)), ...nonVoters];
  }

  /** State in memory needs a node that has it and stays up. */
  private end(nodes: readonly NodeId[], how: 'leave' | 'kill' | 'crash'): boolean {
    const { cluster, random, durable } = this.site;
    if (!durable && (nodes.length > 1 || this.hasEnded || !this.site.isHealthy)) return false;
    this.hasEnded = true;
    const { repairs } = this;
    for (const node of nodes) {
      const life = cluster.alive(node);
      if (life === undefined) continue;
      if (how === 'leave') {
        this.leaving.add(life);
        this.soon(() => life.alive && cluster.leave(node));
      } else cluster[how](node);
      const delay = random.pick(RESTART_DELAYS_MS);
      if (delay < Infinity)
        cluster.schedule.after(delay, () => repairs === this.repairs && this.site.start(node));
    }
    return true;
  }

  /** For what must not happen in the middle of a node's callback. */
  private soon(step: () => unknown): void {
    this.site.cluster.schedule.after(0, step);
  }
}

function shuffled<T>(all: readonly T[], random: Prng): T[] {
  const ranked = all.map((each) => [random.next(), each] as const);
  return ranked.sort(([a], [b]) => a - b).map(([, each]) => each);
}

export type FaultKind = keyof Faults['kinds'];
