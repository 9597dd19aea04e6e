import { formatRing, type Cluster, type NodeId, type RingId, type ViewChange } from '@coterie/sdk';
import { CheckpointsEngine } from '@coterie/engine-checkpoints';
import type { SimulatedCluster } from '@coterie/testkit';

/** What a node has when it comes to a ring. */
interface Arrival {
  readonly engine: CheckpointsEngine;
  /** False: it was still getting the state of its last ring. */
  readonly complete: boolean;
  readonly quorateIn: number;
  /** The version of each key. */
  readonly versions: ReadonlyMap<string, number>;
}

interface Written {
  readonly key: string;
  readonly version: number;
  /** The nodes that must have it, since all members had it when the program got its answer. */
  readonly owners: Set<CheckpointsEngine>;
}

/**
 * Knows which answered writes have to be there after each change of the ring: those that a member has whose state counts, because it
 * was quorate last. Members without memory of them may have been quorate since: then these writes are lost, and nothing is wrong.
 */
export class Lineage {
  readonly violations: string[] = [];
  private readonly writes: Written[] = [];
  private readonly rings = new Map<string, Map<NodeId, Arrival>>();
  private readonly judged = new Set<string>();
  /** The ring that each node has synchronised last. */
  private readonly synchronised = new Map<CheckpointsEngine, string>();
  /** For each node, the ring on which it has got its state, and when that state had had quorum last. */
  private readonly origins = new Map<
    CheckpointsEngine,
    { readonly since: number; readonly quorateIn: number }
  >();
  /** For each ring, when the state that counts there had had quorum last. */
  private readonly lasts = new Map<string, number>();

  /** @param apart two parts of the cluster can be quorate at the same time. Then either of their states may count after the merge. */
  constructor(
    private readonly c: SimulatedCluster,
    private readonly apart: boolean,
  ) {}

  /** Starts a node, and follows its state. */
  start(id: NodeId): void {
    this.c.start(id);
    const engine = this.c.node(id).engine(CheckpointsEngine);
    const { onView, onSynchronised } = engine;
    const replacements = {
      onView: (view: ViewChange) => {
        this.arrived(id, engine, view.ring);
        onView.call(engine);
      },
      onSynchronised: () => {
        onSynchronised.call(engine);
        this.judge(engine);
        const { ring } = clusterOf(engine).view;
        this.synchronised.set(engine, formatRing(ring));
        const quorateIn = this.lasts.get(formatRing(ring)) ?? 0;
        this.origins.set(engine, { since: ring.sequence, quorateIn });
      },
    };
    Object.assign(engine, replacements);
  }

  /** A program beside the node has got its answer. */
  answered(id: NodeId, key: string, version: number): void {
    const answering = this.c.node(id).engine(CheckpointsEngine);
    const {
      view: { ring },
      synchronising,
    } = clusterOf(answering);
    // No answer leaves during a synchronisation: this one was in flight, and says nothing about processes that have just joined.
    const decidedOn = synchronising ? this.synchronised.get(answering)! : formatRing(ring);
    const members = [...this.rings.get(decidedOn)!.values()].map(({ engine }) => engine);
    const owners = this.c.nodes
      .map((node) => node.engine(CheckpointsEngine))
      .filter((engine) => members.includes(engine))
      .filter((engine) => isComplete(engine) && formatRing(clusterOf(engine).view.ring) === formatRing(ring));
    this.writes.push({ key, version, owners: new Set(owners) });
  }

  private arrived(id: NodeId, engine: CheckpointsEngine, ring: RingId): void {
    const name = formatRing(ring);
    const arrivals = this.rings.get(name) ?? new Map<NodeId, Arrival>();
    this.rings.set(name, arrivals);
    const own = clusterOf(engine).quorateIn ?? 0;
    const complete = isComplete(engine);
    const origin = this.origins.get(engine) ?? { since: 0, quorateIn: 0 };
    const quorateIn = complete && own >= origin.since ? own : origin.quorateIn;
    // A node that is behind keeps what it had before.
    if (complete) this.origins.set(engine, { since: origin.since, quorateIn });
    const arrival = { engine, complete, quorateIn, versions: versionsOf(engine) };
    arrivals.set(id, arrival);
    if (!arrival.complete) return;
    for (const { key, version, owners } of this.writes)
      if (owners.has(engine) && !has(arrival, key, version))
        this.violations.push(`node ${id} comes to ring ${name} without ${key} in version ${version}`);
  }

  /** The first node of a ring is ready: it has the state that all others get. */
  private judge(engine: CheckpointsEngine): void {
    const name = formatRing(clusterOf(engine).view.ring);
    if (this.judged.has(name)) return;
    this.judged.add(name);
    const arrivals = [...(this.rings.get(name)?.values() ?? [])];
    const last = Math.max(...arrivals.map(({ quorateIn }) => quorateIn));
    const counting = arrivals.filter(({ complete, quorateIn }) => complete && quorateIn === last);
    const now = versionsOf(engine);
    // The state that counts may have had quorum earlier than another, which nobody had changed.
    const winners = arrivals.filter((arrival) => arrival.complete && hasAll(arrival, now));
    this.lasts.set(
      name,
      winners.length === 0 ? last : Math.max(...winners.map(({ quorateIn }) => quorateIn)),
    );
    for (const { key, version, owners } of this.writes) {
      const holds = (arrival: Arrival) => has(arrival, key, version);
      const due = this.apart ? counting.length > 0 && counting.every(holds) : counting.some(holds);
      if (!due) for (const arrival of arrivals) owners.delete(arrival.engine);
      else if ((now.get(key) ?? 0) < version)
        this.violations.push(`ring ${name} has lost ${key} in version ${version}`);
    }
  }
}

function has({ versions }: Arrival, key: string, version: number): boolean {
  return (versions.get(key) ?? 0) >= version;
}

function hasAll({ versions }: Arrival, others: ReadonlyMap<string, number>): boolean {
  return [...others].every(([key, version]) => versions.get(key) === version);
}

function versionsOf({ tables }: CheckpointsEngine): Map<string, number> {
  const versions = new Map<string, number>();
  for (const entry of tables.entries()) if ('value' in entry) versions.set(entry.key, entry.version);
  return versions;
}

function clusterOf(engine: CheckpointsEngine): Cluster {
  return Reflect.get(engine, 'cluster') as Cluster;
}

function isComplete(engine: CheckpointsEngine): boolean {
  return Reflect.get(engine, 'complete') as boolean;
}
