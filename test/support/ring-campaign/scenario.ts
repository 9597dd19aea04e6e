import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { messageHeader } from './message-header.js';
import { TOKEN, type SmallCluster } from './small-cluster.js';

/** What a cluster does by itself, such as a merge; a fault can strike at every event of it. */
export interface Scenario {
  readonly name: string;
  /** Brings the cluster to the beginning of the scenario. */
  prepare(cluster: SmallCluster): Promise<void>;
  /** Starts the scenario; events count from now on. */
  begin(cluster: SmallCluster): void;
  /** Is the scenario over? Asked after every event of a run without a fault. Default: the cluster has settled. */
  over?(cluster: SmallCluster): boolean;
}

/** Milliseconds of packet loss before a node crashes: less than a node waits before it requests a missing message. */
const LOSSY = 20;

/** All nodes start at once and form their first ring. */
const boot: Scenario = {
  name: 'boot',
  prepare: () => Promise.resolve(),
  begin: ({ world }) => world.start(),
};

/** The network heals between one node and the others: two rings merge. */
function merge(apart: NodeId): Scenario {
  return {
    name: `merge-${apart}`,
    async prepare(cluster) {
      await cluster.form();
      const rest = cluster.world.ids.filter((id) => id !== apart);
      await cluster.split([apart], rest);
    },
    begin: ({ world }) => world.network.heal(),
  };
}

/** A node crashes while many of the latest messages have not reached all members. */
function recovery(lost: NodeId): Scenario {
  return withLoss(`recovery-${lost}`, lost, ({ network }) => {
    network.losses.push({ rate: 0.5, kinds: ['message'] });
  });
}

/**
 * A node crashes. No survivor has the first of its latest messages; of the later ones each survivor has different ones.
 */
function gap(lost: NodeId): Scenario {
  return withLoss(`gap-${lost}`, lost, ({ ids, network }) => {
    const survivors = ids.filter((id) => id !== lost);
    let hole: number | undefined;
    network.filter = (from, to, bytes) => {
      const seq = messageHeader(bytes)?.seq;
      if (seq === undefined) return true;
      if (from === lost) hole ??= seq;
      return hole === undefined || (seq !== hole && survivors[seq % survivors.length] === to);
    };
  });
}

function withLoss(name: string, lost: NodeId, disturb: (world: SimulatedCluster) => void): Scenario {
  return {
    name,
    async prepare(cluster) {
      await cluster.form();
      disturb(cluster.world);
      await cluster.world.run(LOSSY);
      cluster.world.network.calm();
    },
    begin: ({ world }) => world.crash(lost),
  };
}

/** A node has rejoined: from the moment when the first member installs the ring until all engines are synchronised. */
function sync(back: NodeId): Scenario {
  return {
    name: `sync-${back}`,
    async prepare(cluster) {
      const { world } = cluster;
      await cluster.form();
      world.crash(back);
      await cluster.settle();
      world.start(back);
      await cluster.until(() => world.nodes.some(({ view }) => view?.members.length === cluster.nodes));
    },
    begin: () => undefined,
  };
}

/** A node leaves. */
function leave(leaver: NodeId): Scenario {
  return {
    name: `leave-${leaver}`,
    prepare: (cluster) => cluster.form(),
    begin: ({ world }) => world.leave(leaver),
    over: (cluster) => cluster.world.alive(leaver) === undefined && cluster.settled,
  };
}

/** A link fails while it is in use, or comes back, and the transport changes to another link. */
function changeLink(name: string, back: boolean): Scenario {
  let began = 0;
  const cut = ({ ids, network }: SimulatedCluster) => {
    for (const a of ids) for (const b of ids) network.cutOneWay(a, b, 0);
  };
  return {
    name,
    async prepare(cluster) {
      await cluster.form();
      await cluster.world.run(TOKEN);
      if (!back) return;
      cut(cluster.world);
      await cluster.world.run(TOKEN);
    },
    begin({ world }) {
      began = world.now;
      if (back) world.network.heal();
      else cut(world);
    },
    over: ({ world }) => world.now >= began + TOKEN,
  };
}

/** The scenarios for a cluster of this size with several links. */
export function linkScenarios(nodes: number): readonly Scenario[] {
  const last = nodes;
  return [
    ...[boot, merge(1), recovery(last), sync(last), leave(last)],
    ...[changeLink('failover', false), changeLink('failback', true)],
  ];
}

/** The scenarios for a cluster of this size. */
export function scenarios(nodes: number): readonly Scenario[] {
  const each = Array.from({ length: nodes }, (_, i) => i + 1);
  return [
    boot,
    // With two nodes both merges are the same.
    ...(nodes === 2 ? [1] : each).map(merge),
    ...each.map(recovery),
    ...each.map(gap),
    ...each.map(sync),
    ...each.map(leave),
  ];
}
