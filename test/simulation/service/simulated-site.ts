import type { NodeId } from '@coterie/sdk';
import { Prng, cluster, type SimulatedCluster, type SimulatedNode } from '@coterie/testkit';
import { depotOf, type Depot, type Version } from './depot.js';
import { ProtocolEvents } from './events.js';
import { demand } from './history.js';

/** Short timeouts, and a token that rests early: idle rotations would take most of the time. */
const CONFIG = {
  totem: { token: 1000, join: 200, merge: 400, seqno_unchanged_const: 3 },
  quorum: { founding_timeout: 3000, handover_timeout: 5000 },
};
/** A healthy majority serves within this time. */
export const DEADLINE_MS = 40_000;

export interface Setup {
  readonly durable: boolean;
  readonly nodes: number;
  readonly voters: readonly NodeId[];
  /** Of a disk's sync, in milliseconds. */
  readonly latency: number;
  readonly keepsUnsynced: false | undefined;
}

function drawSetup(random: Prng): Setup {
  const durable = random.chance(0.85);
  const [voters, nonVoters] = random.pick([
    [3, 0],
    [3, 0],
    [3, 2],
    [3, 2],
    [5, 0],
  ] as const);
  // The lowest id has a special role in Totem.
  const first = random.pick([1, 1 + nonVoters]);
  return {
    durable,
    nodes: voters + nonVoters,
    voters: Array.from({ length: voters }, (_, at) => first + at),
    latency: random.pick([0, 2, 40, 40]),
    keepsUnsynced: random.pick([undefined, false] as const),
  };
}

/** The machines of one seed, with their code and clocks. */
export class SimulatedSite {
  readonly random: Prng;
  readonly cluster: SimulatedCluster;
  readonly events: ProtocolEvents;
  readonly durable: boolean;
  readonly voters: readonly NodeId[];
  /** What was done and seen. Each line begins with its time in milliseconds. */
  readonly story: string[] = [];
  readonly lives: SimulatedNode[] = [];
  readonly code: Readonly<Record<Version, Depot>>;
  /** A node starts with one of these. */
  offered: readonly Version[] = [1];
  /** The true time that has passed while the simulation stood still. */
  skippedMs = 0;
  clocksWereRight = true;
  private readonly running = new Map<NodeId, Version>();

  constructor(seed: number, setup?: Setup) {
    this.random = new Prng(seed);
    const { durable, nodes, voters, latency, keepsUnsynced } = setup ?? drawSetup(this.random);
    this.durable = durable;
    this.voters = voters;
    const others = Array.from({ length: nodes }, (_, at) => at + 1).filter(
      (node) => !this.voters.includes(node),
    );
    this.cluster = cluster({
      nodes,
      seed,
      plugins: (node) => [this.codeOf(node)],
      config: CONFIG,
      nodelist: Object.fromEntries(others.map((node) => [node, { quorum_votes: 0 }])),
    });
    this.events = new ProtocolEvents(this.cluster);
    const observer = {
      wall: () => this.wall,
      timerRan: (node: NodeId) => this.events.happened('timer', node),
    };
    this.code = { 1: depotOf(1, this.durable, observer), 2: depotOf(2, this.durable, observer) };
    for (const node of this.cluster.ids) Object.assign(this.cluster.disk(node), { latency, keepsUnsynced });
    this.tell(
      `${nodes} nodes, voters ${this.voters.join(' ')}, ${this.durable ? `durable, syncs of ${latency} ms` : 'in memory'}`,
    );
  }

  get wall(): number {
    return this.cluster.wall + this.skippedMs;
  }

  get isHealthy(): boolean {
    const { nodes, ids, stable } = this.cluster;
    return stable && nodes.every((node) => node.view!.members.length === ids.length && isReady(node));
  }

  tell(line: string): void {
    this.story.push(`${this.cluster.now.toFixed(3)} ${line}`);
  }

  versionOf(node: NodeId): Version {
    return this.running.get(node) ?? 1;
  }

  codeOf(node: NodeId): Depot {
    return this.code[this.versionOf(node)];
  }

  /** Does nothing if the node is up. */
  start(node: NodeId): void {
    if (this.cluster.alive(node) !== undefined) return;
    this.running.set(node, this.random.pick(this.offered));
    this.tell(`node ${node} starts version ${this.versionOf(node)}`);
    this.cluster.start(node);
    this.lives.push(this.cluster.node(node));
  }

  /** Call it while all nodes are down. */
  skip(milliseconds: number): void {
    this.skippedMs += milliseconds;
    for (const node of this.cluster.ids) this.cluster.stepClock(node, milliseconds);
  }

  setClockError(node: NodeId, errorMs: number): void {
    this.clocksWereRight &&= errorMs === 0;
    this.cluster.setClock(node, this.skippedMs + errorMs);
  }

  /** @throws Violation if the condition does not come to hold */
  async until(what: string, condition: () => boolean, timeoutMs = DEADLINE_MS): Promise<void> {
    const waiting = ({ id, executive }: SimulatedNode): string =>
      `node ${id}: ${String(executive.database.get('runtime.state.waiting')?.value ?? 'ready')}`;
    const holds = await this.cluster.runUntil(condition, timeoutMs, 10);
    demand(holds, 'progress', () => `no ${what}; ${this.cluster.nodes.map(waiting).join('; ')}`);
  }

  /** Restarts the nodes that do not run this version, one at a time. */
  async rollOut(version: Version, nodes: readonly NodeId[]): Promise<void> {
    this.offered = [version];
    for (const node of nodes.filter((each) => this.versionOf(each) !== version)) {
      this.cluster.leave(node);
      await this.until(`end of node ${node}`, () => this.cluster.alive(node) === undefined);
      this.start(node);
      await this.until('healthy cluster in a rollout', () => this.isHealthy);
    }
  }
}

function isReady({ executive }: SimulatedNode): boolean {
  return executive.database.get('runtime.state.ready')?.value === 1;
}
