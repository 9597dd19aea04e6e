import { definePlugin, formatRing, type NodeId } from '@coterie/sdk';
import {
  cluster,
  locksPlugin,
  type SimulatedCluster,
  type SimulatedNode,
  type TraceEvent,
} from '@coterie/testkit';
import { Contender } from './contender.js';
import { ABSENT, MEMBERS, type Episode } from './episodes.js';
import { Probe, probePlugin } from './probe.js';

const TOKEN_MS = 400;
const LONG_TOKEN_MS = 1000;
/** The time in which each stage of an episode has to end. */
const PATIENCE_MS = 30_000;
/** Empty plugins replace cpg and confdb, which would only cost time. */
const PLUGINS = [
  ...['cpg', 'confdb'].map((name) => ({ name, plugin: definePlugin({}) })),
  locksPlugin,
  probePlugin,
];

/** Runs an episode. Returns the first violation of each kind, and throws if the episode does not reach its step. */
export async function runEpisode(episode: Episode): Promise<string[]> {
  const run = new Run(episode);
  await run.prepare();
  await run.change();
  await run.strike();
  return [...run.violations].map(([kind, message]) => `${kind}: ${message}`);
}

class Run {
  readonly violations = new Map<'quorum' | 'lease' | 'lock' | 'progress', string>();
  readonly world: SimulatedCluster;
  /** The victim holds the lock if it can, and another node waits for it. */
  private readonly holder: Contender;
  private readonly waiter: Contender;
  private readonly probes = new Map<SimulatedNode, Probe>();
  /** For each quorate node, the sequence of the ring that its verdict is about. */
  private readonly quorateOn = new Map<SimulatedNode, number>();

  constructor(private readonly episode: Episode) {
    const { victim, unequal, cause } = episode;
    const config = { totem: { token: TOKEN_MS, token_coefficient: 0, token_linger: 0 } };
    const world = (this.world = cluster({ nodes: 5, plugins: PLUGINS, config }));
    if (unequal && cause !== 'reload') world.write({ totem: { token: LONG_TOKEN_MS } }, victim);
    this.holder = new Contender(world, victim);
    this.waiter = new Contender(world, victim === 2 ? 3 : 2);
  }

  /** Forms the rings from which the change begins. */
  async prepare(): Promise<void> {
    const { world, holder, waiter } = this;
    const { cause, victim } = this.episode;
    world.start();
    await world.settled();
    if (cause === 'start') world.leave(4);
    if (cause === 'merge') world.partition([1], [2, 3, 4], [ABSENT]);
    else if (cause === 'start' || cause === 'reload') world.partition(MEMBERS, [ABSENT]);
    await this.expect(() => world.stable && (cause !== 'start' || !world.alive(4)), 'the first rings form');
    const isOutside = (cause === 'merge' && victim === 1) || (cause === 'start' && victim === 4);
    if (!isOutside) await this.expect(() => (holder.claim(), holder.holds), 'the victim gets the lock');
    waiter.claim();
    await world.run(TOKEN_MS / 4);
  }

  /** Begins the change, and runs until the step of the episode. */
  async change(): Promise<void> {
    const { world } = this;
    const { cause, step, victim, unequal } = this.episode;
    const [phase, count] = step.split(' ');
    const { events } = world.trace;
    let seen = events.length;
    if (cause === 'loss' || cause === 'merge') world.partition(MEMBERS, [ABSENT]);
    else if (cause === 'kill') world.kill(ABSENT);
    else if (cause === 'start') world.start(4);
    else world.reload({ totem: { token: LONG_TOKEN_MS } }, ...(unequal ? [victim] : []));
    const reached = new Set<NodeId>();
    await this.expect(() => {
      for (; seen < events.length; seen++)
        if (this.phaseOf(events[seen]!) === phase) reached.add(events[seen]!.node);
      return reached.size >= Number(count);
    }, 'the step is reached');
  }

  /** Injects the fault, and runs until the others have continued and a victim that can return has done so. */
  async strike(): Promise<void> {
    const { world, waiter } = this;
    const { victim, fault, returns, unequal, cause } = this.episode;
    const { network } = world;
    if (returns) world.heal();
    if (returns && cause === 'kill') world.restart(ABSENT);
    if (fault === 'cut' || fault === 'mute') network.mute(victim);
    if (fault === 'cut' || fault === 'deaf') network.deafen(victim);
    if (fault === 'crash') world.crash(victim);
    if (fault === 'restart') world.restart(victim);
    // The pause outlasts the eviction.
    if (fault === 'pause')
      world.node(victim).process.pause(3 * (unequal || cause === 'reload' ? LONG_TOKEN_MS : TOKEN_MS));
    const comesBack = fault === 'restart' || fault === 'pause';
    const hasContinued = (): boolean => {
      waiter.claim();
      const node = world.node(waiter.node);
      if (!node.synchronised || node.state !== 'operational' || !this.probe(node).quorate) return false;
      if (!comesBack) return waiter.holds && !node.view!.members.includes(victim);
      return !world.node(victim).process.paused && world.stable && (waiter.holds || this.holder.holds);
    };
    if (!(await this.watch(hasContinued))) this.violations.set('progress', 'the others do not continue');
  }

  /** Returns the phase that an event begins, unless it concerns another ring than the one of all members. */
  private phaseOf(event: TraceEvent): string | undefined {
    if (!MEMBERS.includes(event.node)) return undefined;
    const { view, executive } = this.world.node(event.node);
    if (event.kind === 'state') {
      const { proc } = executive.dump().totem as { proc: readonly NodeId[] };
      return proc.length > 1 ? event.state : undefined;
    }
    if (view?.members.length !== MEMBERS.length) return undefined;
    return event.kind === 'regular' ? 'install' : event.kind;
  }

  private async expect(condition: () => boolean, what: string): Promise<void> {
    if (!(await this.watch(condition))) throw new Error(`It never happens that ${what}.`);
  }

  /** Runs until the condition holds, and checks the nodes after each event. */
  private watch(condition: () => boolean): Promise<boolean> {
    return this.world.runUntil(() => (this.check(), condition()), PATIENCE_MS);
  }

  /** While a ring is quorate, no node that it has left behind may have quorum, answer reads, or hold its lock. */
  private check(): void {
    if (this.holder.holds && this.waiter.holds) this.violate('lock', 'two programs hold the lock');
    const { quorateOn } = this;
    const quorate = this.world.nodes.filter((node) => {
      if (!this.probe(node).quorate) return (quorateOn.delete(node), false);
      // During a synchronisation, the verdict is still about the former ring, unless it has just changed.
      if (node.synchronised || !quorateOn.has(node)) quorateOn.set(node, node.view!.ring.sequence);
      return true;
    });
    for (const { synchronised, view } of quorate) {
      if (!synchronised) continue;
      for (const node of quorate) {
        if (view!.members.includes(node.id) || quorateOn.get(node)! >= view!.ring.sequence) continue;
        const behind = `ring ${formatRing(view!.ring)} is quorate without node ${node.id}`;
        const { lease } = this.probe(node).cluster;
        if (node.synchronised && lease > 0)
          this.violate('lease', `${behind}, which has a lease of ${Math.ceil(lease)} ms`);
        // A paused node cannot resign. Only its lease and its heartbeats protect the others.
        if (node.process.pausedUntil < 0) this.violate('quorum', `${behind}, which has not resigned`);
      }
    }
  }

  private violate(kind: 'quorum' | 'lease' | 'lock', message: string): void {
    if (!this.violations.has(kind))
      this.violations.set(kind, `at ${this.world.now.toFixed(1)} ms, ${message}`);
  }

  private probe(node: SimulatedNode): Probe {
    if (!this.probes.has(node)) this.probes.set(node, node.engine(Probe));
    return this.probes.get(node)!;
  }
}
