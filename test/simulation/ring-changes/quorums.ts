/* The kinds of quorum for which the wait for forgotten leases is tested, and a simulated cluster with one of them. */
import assert from 'node:assert/strict';
import { DevicePoll, NamedDevice, VoteRequest } from '@coterie/engine-quorum/messages';
import { definePlugin, type NodeId } from '@coterie/sdk';
import { cluster, type ClusterOptions, type SimulatedCluster, type SimulatedNode } from '@coterie/testkit';
import { Probe, probePlugin } from './probe.js';

const TOKEN_MS = 1000;
export const LEASE_MS = 2200;
/** The window of last_man_standing. */
const WINDOW_MS = 3000;
const VOTEQUORUM = 5;
const POLL_MS = 50;
/** Empty plugins replace cpg and confdb, which would only cost time. */
const PLUGINS = [...['cpg', 'confdb'].map((name) => ({ name, plugin: definePlugin({}) })), probePlugin];

type Settings = NonNullable<ClusterOptions['config']>[string];

export interface Kind {
  readonly name: string;
  /** The votes of the nodes 1, 2 and so on. Each cluster has one more node, which has no vote. */
  readonly votes: readonly number[];
  readonly quorum?: Settings;
  /** The fewest voters that keep serving when the other voters stop one after the other, from the highest id down. */
  readonly core: number;
  /** Whether the voters outside that core can have quorum while the core is paused. */
  readonly isContested?: boolean;
}

export const KINDS: readonly Kind[] = [
  { name: 'a majority', votes: [1, 1, 1], core: 2 },
  { name: 'a majority of an even number', votes: [1, 1, 1, 1], core: 3 },
  { name: 'unequal votes', votes: [2, 1, 1, 1], core: 2 },
  { name: 'wait_for_all', votes: [1, 1, 1], quorum: { wait_for_all: 1 }, core: 2 },
  { name: 'auto_tie_breaker', votes: [1, 1, 1, 1], quorum: { auto_tie_breaker: 1 }, core: 2 },
  {
    name: 'last_man_standing',
    votes: [1, 1, 1, 1, 1],
    quorum: { last_man_standing: 1, last_man_standing_window: WINDOW_MS },
    core: 2,
    isContested: true,
  },
  {
    name: 'allow_downscale',
    votes: [1, 1, 1, 1],
    quorum: { allow_downscale: 1, expected_votes: 3 },
    core: 3,
  },
  { name: 'two_node', votes: [1, 1], quorum: { two_node: 1, wait_for_all: 0 }, core: 1, isContested: true },
  {
    name: 'a quorum device',
    votes: [1, 1, 1],
    quorum: { device: [{ model: 'net', votes: 2 }] },
    core: 1,
    isContested: true,
  },
];

export class Quorum {
  readonly world: SimulatedCluster;
  readonly voters: readonly NodeId[];
  readonly nonVoter: NodeId;
  /** The quorum device votes for the ring that contains this node. */
  favourite: NodeId = 1;

  constructor(
    private readonly kind: Kind,
    options: Partial<ClusterOptions> = {},
  ) {
    const { votes, quorum } = kind;
    this.voters = votes.map((_, at) => at + 1);
    this.nonVoter = votes.length + 1;
    this.world = cluster({
      nodes: votes.length + 1,
      plugins: PLUGINS,
      nodelist: Object.fromEntries([...votes, 0].map((count, at) => [at + 1, { quorum_votes: count }])),
      config: {
        totem: { token: TOKEN_MS, token_coefficient: 0, token_linger: 0 },
        quorum: { provider: 'corosync_votequorum', ...quorum },
      },
      ...options,
    });
  }

  /** Starts nodes. Those that are running crash first. */
  start(ids: readonly NodeId[]): void {
    for (const id of ids) {
      this.world.restart(id);
      if (this.kind.quorum?.['device'] !== undefined) this.runDevice(this.world.node(id));
    }
  }

  /** Stops nodes one after the other, and gives last_man_standing the time to follow. */
  async stop(ids: readonly NodeId[]): Promise<void> {
    for (const id of ids) {
      this.world.leave(id);
      await this.world.run(this.kind.quorum?.['last_man_standing'] ? WINDOW_MS + 500 : 500);
    }
  }

  /** Runs until the rings have formed, and no lease from before is left. */
  async rest(): Promise<void> {
    await this.world.run(2 * LEASE_MS + 200);
  }

  /** Whether a node would now answer a read from its own copy. */
  serves(id: NodeId): boolean {
    const node = this.world.alive(id);
    if (!node?.synchronised) return false;
    const { quorate, cluster: port } = node.engine(Probe);
    return quorate && port.quorate && port.lease > 0;
  }

  /** Runs until these nodes have synchronised a ring of their own. Returns how much longer `id` then takes to serve. */
  async delayOn(members: readonly NodeId[], id: NodeId): Promise<number> {
    const { world } = this;
    const hasFormed = (): boolean =>
      members.every((each) => {
        const { synchronised, view } = world.node(each);
        return synchronised && view!.members.join() === members.join();
      });
    assert.ok(await world.runUntil(hasFormed), `the nodes ${members.join(' ')} form no ring`);
    const formedAt = world.now;
    assert.ok(await world.runUntil(() => this.serves(id), 2 * LEASE_MS), `node ${id} does not serve`);
    return world.now - formedAt;
  }

  /**
   * Runs for longer than a lease. Returns whether a ring with one of the restarted nodes serves while one of the
   * abandoned nodes still serves on its former ring.
   */
  async overlaps(restarted: readonly NodeId[], abandoned: readonly NodeId[]): Promise<boolean> {
    const { world } = this;
    const includesRestarted = ({ id, view }: SimulatedNode): boolean =>
      this.serves(id) && view!.members.some((each) => restarted.includes(each));
    return world.runUntil(() => {
      const serving = world.nodes.filter(includesRestarted).map(({ id }) => abandoned.includes(id));
      return serving.includes(true) && serving.includes(false);
    }, LEASE_MS + 500);
  }

  /** Plays corosync-qdevice for one life of a node. */
  private runDevice(node: SimulatedNode): void {
    let client: ReturnType<SimulatedNode['connect']> | undefined;
    const poll = (): void => {
      if (!node.alive) return;
      this.world.schedule.after(POLL_MS, poll);
      const { view } = node;
      if (view === undefined || node.process.paused) return;
      if (client?.connected) {
        const castVote = Number(view.members.includes(this.favourite));
        client.request(VoteRequest.devicePoll, DevicePoll, { name: 'QD', castVote, ring: view.ring });
      } else if (node.synchronised) {
        client = node.connect(VOTEQUORUM);
        client.request(VoteRequest.deviceRegister, NamedDevice, { name: 'QD' });
      }
    };
    poll();
  }
}

/** Returns all subsets of these nodes, except for the empty one and the whole. */
export function properSubsets(ids: readonly NodeId[]): NodeId[][] {
  return Array.from({ length: 2 ** ids.length - 2 }, (_, at) =>
    ids.filter((__, bit) => (at + 1) & (1 << bit)),
  );
}
