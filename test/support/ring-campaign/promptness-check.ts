import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { sameNodes } from '@coterie/testkit/internal';
import { applyFault } from './apply.js';
import type { FaultTarget } from './fault-target.js';
import type { Workload } from './workload.js';

/** The token and consensus timeouts, in token timeouts. */
const TIMEOUTS = 2.2;
/** Share of the token timeout within which a new ring forms if no member waits for a timeout. */
const PROMPT = 0.7;
/** Rounds of joins that may be needed until all nodes know of each other. */
const JOINS = 4;
/** Rotations of the token that recovery from losses may take, and milliseconds that each node spends in all of them. */
const RECOVERY = 60;
const HANDLING = 100;
/**
 * Before a fault each program sends this many messages of this size; for this many milliseconds half of the packets get
 * lost.
 */
const MESSAGES = 4;
const SIZE = 1000;
const LOSSY = 20;
/** Milliseconds until a transport has found its links up, and the rings on them have found each other. */
const LINKS_UP = 400;

/**
 * Checks, at the end of a schedule, that nodes react in time (L4). Either the network splits and heals, or one node
 * crashes, another one leaves, and both start again. The others must notice a crash within the token and consensus
 * timeouts, and a node that leaves or starts at once, because it sends a join.
 */
export class PromptnessCheck {
  private readonly world: SimulatedCluster;
  private readonly workload: Workload;
  private readonly token: number;
  /** Milliseconds until there is a new ring after a crash, and until two rings have merged. */
  private readonly slow: number;
  /** Milliseconds until there is a new ring if no member waits for a timeout. */
  private readonly prompt: number;

  constructor(private readonly target: FaultTarget) {
    const { world, workload, token, sendJoin = 0, links } = target;
    const linksUp = links === undefined ? 0 : LINKS_UP;
    this.world = world;
    this.workload = workload;
    this.token = token;
    this.slow =
      TIMEOUTS * token + 1000 + (RECOVERY * world.network.latency + HANDLING) * world.ids.length + linksUp;
    this.prompt = PROMPT * token + JOINS * sendJoin + linksUp;
  }

  async run(): Promise<void> {
    const { ids, trace } = this.world;
    if (ids.length < 2) return;
    // Any choice will do that is the same for the same seed.
    const lot = trace.events.length;
    const nth = (i: number) => ids[(Math.floor(lot / 3) + i) % ids.length]!;
    const first = nth(0);
    const second = nth(1);
    const third = nth(2);
    // If the schedule has changed the timeout, this reload forms a new ring, so the checkers have to know of it.
    applyFault({ kind: 'reload', token: this.token }, this.target);
    if (lot % 3 === 0) return this.merge();
    if (ids.length === 2 && lot % 3 === 1) await this.leave(first);
    else await this.crash(first, ids.length > 3 ? third : undefined);
    if (ids.length > 2) {
      // The node that has crashed must not delay the others.
      await this.leave(second);
      await this.start(second);
    }
    if (ids.length > 3) await this.start(third);
    await this.start(first);
  }

  /** Two rings merge; in each, some members lack messages that others have. */
  private async merge(): Promise<void> {
    const { network, ids } = this.world;
    this.world.note('partition');
    network.partition(
      ids.filter((_, i) => i % 2 === 0),
      ids.filter((_, i) => i % 2 === 1),
    );
    await this.world.runUntil(() => this.world.stable, this.slow);
    await this.sendWithLoss();
    this.world.note('heal');
    network.heal();
    await this.expect(this.slow, 'the network has healed');
    network.losses.length = 0;
  }

  /** Some members lack messages, so recovery has work to do; while it runs, `next` crashes too. */
  private async crash(node: NodeId, next: NodeId | undefined): Promise<void> {
    const { world } = this;
    await this.sendWithLoss();
    world.note(`crash ${node}`);
    world.crash(node);
    if (next !== undefined) {
      await world.runUntil(() => world.nodes.some(({ state }) => state === 'recovery'), this.slow);
      world.note(`crash ${next}`);
      world.crash(next);
    }
    await this.expect(this.slow, `the crash of ${next ?? node}`);
    world.network.losses.length = 0;
  }

  /** All programs send while half of the packets get lost; they continue getting lost afterwards. */
  private async sendWithLoss(): Promise<void> {
    this.world.network.losses.push({ rate: 0.5, kinds: ['message'] });
    for (const program of this.workload.members) {
      for (let sent = 0; sent < MESSAGES; sent++) program.say(SIZE);
    }
    await this.world.run(LOSSY);
  }

  async leave(node: NodeId): Promise<void> {
    const { world } = this;
    world.note(`leave ${node}`);
    world.leave(node);
    await world.runUntil(() => world.alive(node) === undefined, this.token);
    await this.expect(this.prompt, `the goodbye of ${node}`);
  }

  async start(node: NodeId): Promise<void> {
    this.world.note(`start ${node}`);
    this.world.start(node);
    await this.expect(this.prompt, `the start of ${node}`);
  }

  /** Reports a violation unless all live nodes are on one ring within `limit` milliseconds. */
  private async expect(limit: number, what: string): Promise<void> {
    const { world } = this;
    const { nodes } = world;
    const members = nodes.map(({ id }) => id);
    const together = () => nodes.every(({ view }) => sameNodes(view?.members ?? [], members));
    if (await world.runUntil(together, limit)) return;
    world.trace.violate('L4', `no ring of ${members.join(' ')} ${limit.toFixed(0)} ms after ${what}`);
  }
}
