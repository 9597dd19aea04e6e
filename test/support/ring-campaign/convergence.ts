import type { SimulatedCluster } from '@coterie/testkit';
import { MAX_RELOAD_FACTOR } from './draw.js';
import type { FaultTarget } from './fault-target.js';
import { applyFault } from './apply.js';
import type { PromptnessCheck } from './promptness-check.js';
import { checkFailover } from './failover-check.js';
import { checkSeparation } from './separation-check.js';
import { awaitStops, endQuarantine } from './sick-node.js';

/** Virtual milliseconds between two evaluations of an expensive condition. */
const POLL_INTERVAL_MS = 5;
/**
 * Milliseconds until a transport with sockets has checked its interfaces again (`downcheck`) and found its links up.
 */
const LINKS_UP = 1500;
/** The maximum number of packets that each member sends until the engines are synchronised. */
const SYNC_PACKETS = 12;
/** Nothing may change for this many token timeouts at the end. */
const REST = 5;

/**
 * The end of a schedule: all faults stop, all nodes start, and the cluster gets time to converge: one ring, all
 * programs in their groups, all messages delivered. The checkers of liveness and rest judge this part of the trace.
 */
export class Convergence {
  /** The longest token timeout that a reload may have set. */
  private readonly longest: number;
  /**
   * Milliseconds that convergence may take: twice the token and consensus timeouts (consensus is 1.2 of the token
   * timeout), a second for joins, and the rotations of the token that the synchronisation of the engines needs.
   */
  private readonly patience: number;
  /** Milliseconds until a transport uses all its links again. */
  private readonly linksUp: number;
  private readonly world: SimulatedCluster;

  constructor(
    private readonly target: FaultTarget,
    private readonly promptness?: PromptnessCheck,
  ) {
    this.world = target.world;
    this.longest = MAX_RELOAD_FACTOR * target.token;
    const { network, ids } = this.world;
    const rotation = ids.length * (network.latency + network.jitter);
    const rotations = (SYNC_PACKETS * ids.length) / (target.windowSize ?? 50);
    this.linksUp = target.links === undefined ? 0 : LINKS_UP + this.longest;
    this.patience = 2 * 2.2 * this.longest + 10 * 50 + 1000 + rotations * rotation + this.linksUp;
  }

  async run(): Promise<void> {
    const { world, workload } = this.target;
    world.note('calm');
    world.network.calm();
    this.target.keys?.settle();
    workload.rest();
    for (const node of world.nodes) {
      node.process.stall(0);
      node.crashBehindToken(false);
    }
    for (const id of world.ids) world.disk(id).full = world.disk(id).syncFails = false;
    await world.runUntil(() => world.nodes.every(({ process }) => !process.paused));
    if (this.target.hasQuarantine) await awaitStops(this.target);
    // Nodes notice the loss of a token only after its timeout.
    await world.run(this.longest + this.linksUp);
    for (const node of world.ids) applyFault({ kind: 'start', node }, this.target);
    if (this.target.hasQuarantine) await endQuarantine(this.target);
    world.trace.record(0, 0, { kind: 'quiet', patience: this.patience });
    if (!(await this.stable())) return;
    await this.promptness?.run();
    if (!(await this.stable())) return;
    await checkFailover(this.target);
    if (!(await this.stable())) return;
    if (this.promptness !== undefined) await checkSeparation(this.target);
    if (!(await this.stable())) return;
    if (!(await this.unlessStuck(() => workload.complete)))
      world.trace.violate('L2', 'not every program is a member, long after the last fault');
    await this.lastMessages();
    await world.run(REST * this.longest);
    this.audit();
  }

  /**
   * Every program sends a last message. All must hear it, which proves that they have heard all earlier ones. The
   * second node gets no message directly from the first, so a third one has to retransmit them. (Between other pairs
   * the sender itself could be the first to answer each request for retransmission, and its answers would get lost as
   * well.)
   */
  private async lastMessages(): Promise<void> {
    const { network, ids } = this.world;
    if (ids.length > 2) network.losses.push({ rate: 1, kinds: ['message'], from: ids[0]!, to: ids[1]! });
    for (const program of this.target.workload.members) program.say(100);
    await this.unlessStuck(() => this.target.workload.heardAll);
    network.losses.length = 0;
  }

  /** Checks of the whole run: no packet was too long (F2), and no program heard a verdict of quorum twice (Q6). */
  private audit(): void {
    const { trace, network } = this.world;
    if (network.longest > this.world.netmtu)
      trace.violate('F2', `a message was sent in a packet of ${network.longest} bytes`);
    for (const [node, { repeated }] of this.target.workload.watchers) {
      if (repeated > 0) trace.violate('Q6', `a program of node ${node} heard ${repeated} verdicts again`);
    }
  }

  private stable(): Promise<boolean> {
    return this.world.runUntil(() => this.world.stable, this.patience, POLL_INTERVAL_MS);
  }

  /** Waits for the condition as long as programs still receive messages: many may have to be delivered first. */
  private async unlessStuck(condition: () => boolean): Promise<boolean> {
    const heard = () => this.world.trace.events.findLastIndex(({ kind }) => kind === 'hear');
    let last: number;
    do {
      last = heard();
      if (await this.world.runUntil(condition, this.patience, POLL_INTERVAL_MS)) return true;
    } while (heard() > last);
    return false;
  }
}
