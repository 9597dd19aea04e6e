import type { NodeId } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const PROMPT_MS = 500;
const WRITE_INTERVAL_MS = 100;
const DISK_MS = 2;

/** The settings of members, of generated configurations, of corosync, and of a member that expects long pauses. */
export const TIMEOUTS = {
  members: { token: 400, token_coefficient: 0, token_max: 6400 },
  daemons: { token: 3000, failure_timeout: 3000 },
  corosync: { token: 3000 },
  raised: { token: 10_000, token_coefficient: 0 },
} as const;

export type Sickness =
  /** A node loses packets in both directions, on one link or on all. */
  | { readonly kind: 'loss'; readonly rate: number; readonly link?: number }
  /** Only the packets between the node and one other node are lost. */
  | { readonly kind: 'pair'; readonly rate: number; readonly peer: NodeId }
  | { readonly kind: 'pause' | 'cut'; readonly ms: number; readonly period: number };

export interface Layout {
  readonly size: number;
  readonly timeouts: keyof typeof TIMEOUTS;
  readonly links?: number;
  readonly folders?: boolean;
  readonly provider?: string;
}

const counterOf = (durable: boolean) =>
  defineEngine({
    name: 'counter',
    durable,
    tables: { counts: table<number>(), blobs: table<string>() },
    commands: {
      add: ({ counts }) => void counts.set('all', (counts.get('all') ?? 0) + 1),
      put: ({ blobs }, key: string, length: number) => void blobs.set(key, 'x'.repeat(length)),
    },
  });
const counter = counterOf(false);
const durableCounter = counterOf(true);

/** Whole nodes over knet, of which some get sick while the others take writes. */
export class SickCluster {
  readonly world: SimulatedCluster;
  /** The nodes that have been seen in a quarantine. */
  readonly quarantined = new Set<NodeId>();
  /** The milliseconds of late writes that began before the first quarantine. */
  harm = 0;
  /** The nodes that have had a sickness since the last repair. */
  private sick: NodeId[] = [];

  constructor(seed: number, layout: Layout, quarantine: boolean) {
    const { size, timeouts, links = 1, folders = true, provider = 'corosync_votequorum' } = layout;
    const totem = { ...TIMEOUTS[timeouts], seqno_unchanged_const: 3, quarantine: quarantine ? 'yes' : 'no' };
    this.world = cluster({
      ...{ seed, links, folders, nodes: size, transport: 'knet' },
      plugins: [{ name: 'counter', plugin: folders ? durableCounter : counter }],
      config: { totem, quorum: { provider } },
    });
    for (const id of this.world.ids) this.world.disk(id).latency = DISK_MS;
  }

  async start(): Promise<void> {
    this.world.start();
    await this.world.settled();
    await this.write(2000);
  }

  /** Adds this many megabytes to the state. */
  async fill(megabytes: number): Promise<void> {
    const client = this.world.use(counter, 2);
    for (let i = 0; i < 10 * megabytes; i++) await client.put(`${i}`, 100_000);
    void client.close();
  }

  infect(node: NodeId, sickness: Sickness): void {
    const { world, sick } = this;
    const { network, ids, schedule } = world;
    sick.push(node);
    const lines = (peers: readonly NodeId[], link?: number) =>
      (link === undefined ? Array.from({ length: world.links }, (_, i) => i) : [link]).flatMap((each) =>
        peers.flatMap((peer) => [network.line(node, peer, each), network.line(peer, node, each)]),
      );
    if (sickness.kind === 'loss' || sickness.kind === 'pair') {
      const lossy = sickness.kind === 'pair' ? lines([sickness.peer]) : lines(ids, sickness.link);
      for (const line of lossy) line.loss = sickness.rate;
      return;
    }
    const cut = (isCut: boolean): void => {
      if (sick === this.sick) for (const line of lines(ids)) line.cut = isCut;
    };
    const strike = (): void => {
      if (sick !== this.sick) return;
      schedule.after(sickness.period, strike);
      if (sickness.kind === 'pause') return world.alive(node)?.process.pause(sickness.ms);
      cut(true);
      schedule.after(sickness.ms, () => cut(false));
    };
    strike();
  }

  async restart(node: NodeId, how: 'kill' | 'leave'): Promise<void> {
    const { world } = this;
    world[how](node);
    await world.runUntil(() => world.alive(node) === undefined);
    world.start(node);
  }

  repair(): void {
    this.sick = [];
    this.world.network.calm();
  }

  /** Lets time pass, and notes the quarantines. */
  async run(milliseconds: number): Promise<void> {
    const { world } = this;
    for (let left = milliseconds; left > 0; left -= WRITE_INTERVAL_MS) {
      await world.run(WRITE_INTERVAL_MS);
      for (const { id, executive } of world.nodes)
        if (executive.database.get(`runtime.ring.quarantined.${id}`)) this.quarantined.add(id);
    }
  }

  /** Writes to the healthy nodes in turn, without waiting for the answers. Returns the share of prompt answers. */
  async write(milliseconds: number): Promise<number> {
    const { world } = this;
    const healthy = world.nodes.filter(({ id }) => !this.sick.includes(id));
    const clients = healthy.map(({ id }) => world.use(counter, id));
    const writes = Math.ceil(milliseconds / WRITE_INTERVAL_MS);
    let prompt = 0;
    for (let i = 0; i < writes; i++) {
      const began = world.now;
      const harm = this.quarantined.size === 0 ? WRITE_INTERVAL_MS : 0;
      const answered = (): void => {
        if (world.now - began > PROMPT_MS) return;
        prompt++;
        this.harm -= harm;
      };
      this.harm += harm;
      clients[i % clients.length]!.add().then(answered, () => undefined);
      await this.run(WRITE_INTERVAL_MS);
    }
    await this.run(PROMPT_MS);
    for (const client of clients) void client.close();
    return prompt / writes;
  }

  /** Crashes a node. Returns the milliseconds until a write on another one succeeds, or Infinity after `limit`. */
  async failover(failing: NodeId, writer: NodeId, limit: number): Promise<number> {
    const { world } = this;
    const began = world.now;
    const client = world.use(counter, writer);
    let took = Infinity;
    const answered = (): void => void (took = Math.min(took, world.now - began));
    world.crash(failing);
    while (took === Infinity && world.now - began < limit) {
      client.add().then(answered, () => undefined);
      await world.run(WRITE_INTERVAL_MS);
    }
    void client.close();
    return took;
  }
}
