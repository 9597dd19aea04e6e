import type { NodeId } from '@coterie/sdk';
import { Prng, type SimulatedCluster } from '@coterie/testkit';
import { Deployment } from './deployment.js';

const STEPS = 12;
const SIZES = [1, 2, 3, 3, 5];
const firstNodes = (count: number): readonly NodeId[] => Array.from({ length: count }, (_, i) => i + 1);

/**
 * An operator restarts, kills and scales a cluster while programs write and the network fails. The operator's only care is not to
 * kill the last listed node that has the data. Returns what is wrong.
 */
export async function runOperations(
  seed: number,
): Promise<{ violations: readonly string[]; writes: number }> {
  const random = new Prng(seed);
  const config = { totem: { token: 400 }, quorum: { founding_timeout: 0 } };
  const deployment = new Deployment({ nodes: 5, seed, folders: random.chance(0.4), config });
  const operator = new Operator(deployment, random);
  try {
    await operator.begin();
    for (let step = 0; step < STEPS; step++) await operator.act();
    await operator.repair();
    await deployment.intact(30_000);
  } catch (error) {
    deployment.violations.push(error instanceof Error ? error.message.slice(0, 500) : String(error));
  }
  const errors = deployment.c.nodes.flatMap(({ log }) => log.filter((line) => / threw: /.test(line)));
  return { violations: [...deployment.violations, ...errors], writes: deployment.acknowledged.length };
}

class Operator {
  private readonly c: SimulatedCluster;
  /** The list with which nodes start, and the one before it while a rollout runs. */
  private list: readonly NodeId[];
  private former: readonly NodeId[] = [];
  private readonly outdated = new Set<NodeId>();
  private calm = true;

  constructor(
    private readonly deployment: Deployment,
    private readonly random: Prng,
  ) {
    this.c = deployment.c;
    this.list = firstNodes(random.pick(SIZES));
  }

  async begin(): Promise<void> {
    for (const id of this.list) this.start(id);
    await this.deployment.ready();
    // So much that a transfer takes a while.
    const size = this.random.pick([1, 60_000]);
    for (let n = 0; n < 6; n++) await this.deployment.write(1, size);
  }

  async act(): Promise<void> {
    const { c, random } = this;
    const { id } = random.pick(c.nodes);
    const lot = random.below(14);
    if (lot < 2) this.kill([id]);
    else if (lot < 4) this.kill(c.nodes.map((node) => node.id).filter(() => random.chance(0.6)));
    else if (lot < 6) await this.stop(id);
    else if (lot === 6) await this.roll();
    else if (lot === 7) this.disturb(() => c.node(id).process.pause(random.pick([300, 3000])));
    else if (lot < 10) this.disturb(() => this.split());
    else if (lot === 10) this.disturb(() => c.network.losses.push({ rate: 0.1 }));
    else if (lot === 11) this.heal();
    else this.scale();
    for (const down of this.list) if (c.alive(down) === undefined && random.chance(0.7)) this.start(down);
    for (const old of [...this.outdated])
      if (this.list.includes(old) && random.chance(0.2) && c.alive(old) !== undefined) this.reload(old);
    const end = c.now + random.pick([3, 20, 100, 450, 900, 1000, 2000]);
    while (c.now < end) {
      for (const node of c.nodes) this.deployment.ask(node.id);
      await c.run(Math.min(end - c.now + 1, random.pick([2, 30, 200])));
    }
  }

  /** Brings back all nodes, and ends the rollout. */
  async repair(): Promise<void> {
    const { c, list, former } = this;
    this.heal();
    await c.run(3000);
    // A node outside the new list may be needed as a voter of the old one, and gets a list with itself.
    const all = firstNodes(Math.max(list.length, former.length));
    this.list = all;
    for (const id of all)
      if (c.alive(id) === undefined) this.start(id);
      else this.reload(id);
    await c.run(3000);
  }

  private start(id: NodeId): void {
    this.c.list(this.list, id);
    this.c.start(id);
    this.outdated.delete(id);
  }

  private reload(id: NodeId): void {
    this.c.list(this.list, id);
    this.c.node(id).reload();
    this.outdated.delete(id);
  }

  private survives(ids: readonly NodeId[]): boolean {
    return this.list.some((id) => !ids.includes(id) && this.deployment.hasEverything(id));
  }

  private kill(ids: readonly NodeId[]): void {
    if (this.survives(ids)) for (const id of ids) this.c.crash(id);
  }

  /** In a calm network the node itself has to see to it that a member of its ring gets the data. */
  private async stop(id: NodeId): Promise<void> {
    const { c, calm, list } = this;
    const heir =
      calm && c.stable && c.node(id).view!.members.some((other) => other !== id && list.includes(other));
    if (heir || this.survives([id])) await this.deployment.stop(id);
  }

  /** A rolling restart that takes the next node as soon as the last one is on the ring. */
  private async roll(): Promise<void> {
    const { c } = this;
    for (const id of this.list) {
      if (c.alive(id) !== undefined) await this.stop(id);
      if (c.alive(id) === undefined) this.start(id);
      await c.runUntil(() => c.stable, 1000);
    }
  }

  private disturb(fault: () => void): void {
    this.calm = false;
    fault();
  }

  private split(): void {
    const side = this.c.ids.filter(() => this.random.chance(0.5));
    this.c.partition(
      side,
      this.c.ids.filter((id) => !side.includes(id)),
    );
  }

  private heal(): void {
    this.c.network.calm();
    this.c.heal();
    this.calm = this.c.nodes.every(({ process }) => !process.paused);
  }

  /** Begins a rollout, if the last one has ended. */
  private scale(): void {
    const { c, list, deployment } = this;
    const voters = (id: NodeId) => deployment.key(id, 'services.checkpoints.voters');
    if (
      !c.nodes.every(({ id }) => list.includes(id) && !this.outdated.has(id) && voters(id) === list.join(' '))
    )
      return;
    const next = firstNodes(this.random.pick(SIZES));
    if (!next.some((id) => deployment.hasEverything(id))) return;
    this.former = list;
    this.list = next;
    for (const { id } of c.nodes) this.outdated.add(id);
  }
}
