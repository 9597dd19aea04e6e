import type { NodeId } from '@coterie/sdk';
import { cluster, watchCutOff, type SimulatedCluster, type SocketTransportName } from '@coterie/testkit';
import { watch, watchRest } from '@coterie/testkit/internal';
import { Workload } from './workload.js';

/** Token timeout of the scenarios, milliseconds. */
export const TOKEN = 400;
/** Bytes of the longest packet with messages. */
const NETMTU = 1500;
/** Every program sends often, and most of its messages need several packets. */
const TALK = { every: 4, chance: 0.4, size: 4000, share: 1 };

/** A small cluster with programs that send messages, watched by all checkers. The number of nodes is also the seed. */
export class SmallCluster {
  readonly world: SimulatedCluster;
  readonly workload: Workload;

  /** Number of links of each node; undefined: the transport has no sockets. */
  readonly links: number | undefined;

  /** @param transport default: packets without sockets. Transport knet gets two links. */
  constructor(
    readonly nodes: number,
    transport?: SocketTransportName,
  ) {
    this.links = transport === undefined ? undefined : transport === 'knet' ? 2 : 1;
    const wiring = transport === undefined ? {} : { transport, links: this.links ?? 1 };
    const config = { totem: { token: TOKEN, netmtu: NETMTU } };
    this.world = cluster({ nodes, seed: nodes, config, ...wiring });
    const { trace, network } = this.world;
    watch(trace);
    watchCutOff(this.world);
    watchRest(trace);
    network.latency = 1;
    network.jitter = 0.5;
    this.workload = new Workload(this.world, { ...TALK, seed: nodes });
  }

  /** Do all live nodes form one ring, and has every program joined its group? */
  get settled(): boolean {
    return this.world.stable && this.workload.complete;
  }

  /** Lets time pass until {@link settled}. @throws Error after a minute of virtual time */
  async settle(): Promise<void> {
    await this.until(() => this.settled);
  }

  /** Lets time pass until the condition holds. @throws Error after a minute of virtual time */
  async until(condition: () => boolean): Promise<void> {
    if (!(await this.world.runUntil(condition))) throw new Error('an undisturbed cluster does not settle');
  }

  /** Lets the nodes form one ring. */
  async form(): Promise<void> {
    this.world.start();
    await this.settle();
  }

  /** Splits the network into these groups of nodes, and waits until each group is a ring. */
  async split(...groups: readonly (readonly NodeId[])[]): Promise<void> {
    this.world.network.partition(...groups);
    await this.until(() => !this.settled);
    await this.settle();
  }
}
