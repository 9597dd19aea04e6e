import type { Database, NodeId, Nodelist, RingId } from '@coterie/contract';
import type { Peers } from '@coterie/contract/host';
import { attempt } from '@coterie/contract/internal';
import type { ExecutivePorts } from '../executive-ports.js';
import {
  NAME,
  Status,
  decodeInventory,
  encodeInventory,
  type InventoryMessage,
  type Item,
} from './inventory-message.js';
import type { RunningEngine } from './running-engine.js';
import { Holds, SeenEngines, type Sighting } from './seen-engines.js';
import { hasUsedFolder, stemOf, storesIn } from './state-folder.js';

export const RETIRED = 'quorum.retired_engines';

/** The phases of a stop. During `handsOver`, clients can still make durable writes, so the node's disk may yet change. */
export type StopPhase = 'handsOver' | 'leaves';

interface Missing {
  readonly why: string;
  /** Whether the node is unready without this engine. */
  readonly needed: boolean;
}

/**
 * Tracks which member has which replicated engine. The members exchange their inventories at the start of each
 * synchronisation.
 */
export class Inventory {
  engines: readonly RunningEngine[] = [];
  readonly seen: SeenEngines;
  /** Why an installed engine was not even constructed, by its name. */
  readonly banned = new Map<string, string>();
  /** The stores in this node's folder that have no engine here, by the name of the engine. */
  private orphans = new Map<string, string>();
  private members = new Map<NodeId, ReadonlyMap<string, Item>>();
  private incarnations = new Map<NodeId, number>();
  private corosync: readonly NodeId[] = [];
  /** The engines that members have run while this node has lacked them. */
  private readonly lacked = new Set<string>();
  private phase: StopPhase | undefined;

  constructor(
    private readonly me: NodeId,
    private readonly incarnation: number,
    private readonly database: Database,
    private readonly nodelist: Nodelist,
    private readonly ports: Pick<ExecutivePorts, 'storage' | 'discovers'>,
  ) {
    this.seen = new SeenEngines(me, ports.storage);
  }

  /** Scans the folder. Returns whether it has stores without an engine. */
  findOrphans(): boolean {
    const files = attempt(() => this.ports.storage.list?.()) ?? [];
    const ignored = storesIn(files).filter(
      ({ engine, node = this.me }) =>
        (node === this.me || !hasUsedFolder(files, engine, this.me)) &&
        NAME.test(engine) &&
        !this.has(engine),
    );
    this.orphans = new Map(ignored.map(({ engine, file }) => [engine, file]));
    return ignored.length > 0;
  }

  encode(ring: RingId): Uint8Array {
    const items = new Map<string, Item>();
    const sightings = new Map(this.seen.names.map((name) => [name, this.seen.sightings(name)]));
    for (const name of [...this.orphans.keys(), ...this.banned.keys()])
      items.set(stemOf(name), { status: Status.held, voters: [] });
    for (const name of this.retired)
      if (!this.has(name)) items.set(name, { status: Status.retired, voters: [] });
    for (const { identity, participation } of this.engines) {
      const { custodian, keeper } = participation;
      if (custodian === undefined) continue;
      const name = stemOf(identity.name);
      const status = custodian.dormant ? Status.dormant : Status.current;
      items.set(name, { status, voters: custodian.voters });
      if (status !== Status.current || this.listed.includes(this.me)) continue;
      const inMemory = this.phase === undefined ? Holds.inMemory : Holds.nothing;
      const stored = custodian.durable ? Holds.onDisk : Holds.nothing;
      const holds = keeper === undefined ? inMemory : this.phase === 'leaves' ? stored : Holds.unknown;
      const own = { node: this.me, ring: ring.sequence, holds };
      sightings.set(name, [...(sightings.get(name) ?? []), own]);
    }
    return encodeInventory({ incarnation: this.incarnation, items, sightings });
  }

  /**
   * Makes the next inventories say what outlasts this process. Returns whether this node is a non-voter, and a member
   * lacks one of its engines.
   */
  stop(phase: StopPhase): boolean {
    this.phase = phase;
    const members = [...this.members.values()];
    const isLacked = ([name, { status }]: [string, Item]): boolean =>
      status === Status.current && members.some((items) => items.get(name)?.status !== Status.current);
    return !this.listed.includes(this.me) && [...(this.members.get(this.me) ?? [])].some(isLacked);
  }

  /** Takes the last inventory of a member that stops. */
  noticed(from: NodeId, data: Uint8Array): void {
    const message = decodeInventory(data);
    if (message !== undefined) this.inherit(from, message);
  }

  /**
   * Returns the members that have restarted since their last inventory.
   * @param inventories the inventories of the members that have sent one
   */
  record(
    ring: RingId,
    inventories: ReadonlyMap<NodeId, Uint8Array>,
    corosync: readonly NodeId[],
  ): readonly NodeId[] {
    const before = this.incarnations;
    this.corosync = corosync;
    this.members = new Map();
    this.incarnations = new Map();
    const messages = new Map<NodeId, InventoryMessage>();
    for (const [node, data] of inventories) {
      const message = decodeInventory(data);
      if (message === undefined) continue;
      messages.set(node, message);
      this.members.set(node, message.items);
      this.incarnations.set(node, message.incarnation);
    }
    const missing = this.missing();
    for (const name of missing.keys()) {
      this.lacked.add(name);
      this.seen.add(name, this.sight(name, ring, true), true);
    }
    for (const [node, message] of messages) this.inherit(node, message);
    for (const name of this.seen.names) {
      if (this.knowsVoters(name)) this.seen.clear(name);
      else this.seen.add(name, this.sight(name, ring, false));
    }
    return [...before].filter(([node, was]) => this.incarnations.get(node) !== was).map(([node]) => node);
  }

  /** Returns the engines that no member runs any more, and stops waiting for their nodes. No other node may be running. */
  giveUpAbsent({ sequence: ring }: RingId): readonly string[] {
    const members = [...this.members.values()];
    const lost = [...this.lacked].filter((name) => !members.some((items) => items.has(name)));
    for (const name of lost) {
      this.lacked.delete(name);
      this.seen.add(
        name,
        this.seen.sightings(name).map(({ node }) => ({ node, ring, holds: Holds.nothing })),
      );
    }
    return lost;
  }

  /** See the SDK's `Recovery.peers`. */
  peers(engine: string, speakers: readonly NodeId[]): Peers | undefined {
    const name = stemOf(engine);
    const statusOf = (node: NodeId): number | undefined => this.members.get(node)?.get(name)?.status;
    if (speakers.some((node) => statusOf(node) !== Status.current && statusOf(node) !== Status.dormant))
      return undefined;
    const others = [...this.members.keys()].filter(
      (node) => statusOf(node) !== undefined && !speakers.includes(node),
    );
    const retired = others.filter((node) => statusOf(node) === Status.retired);
    return { corosync: this.corosync, retired, suspended: others.filter((node) => !retired.includes(node)) };
  }

  /** Returns the engines of the cluster that this node does not have, by name. */
  missing(): ReadonlyMap<string, Missing> {
    const found = new Map<string, Missing>();
    const { listed } = this;
    for (const [member, items] of this.members)
      for (const [name, { status, voters }] of items) {
        if (status !== Status.current || found.get(name)?.needed || this.has(name)) continue;
        // During a rollout, an engine's voters are only the nodes that already have it.
        // With discovery, a replica of the old version can inherit the id of such a voter during a rollback.
        const isVoter = this.ports.discovers !== true && voters.includes(this.me);
        const needed = isVoter || (voters.length > 0 && listed.every((node) => voters.includes(node)));
        found.set(name, { why: `node ${member} runs it${needed ? ' and counts on this node' : ''}`, needed });
      }
    for (const [name, file] of this.orphans)
      found.set(name, { why: `the state folder has its data in ${file}`, needed: true });
    for (const name of this.retired) found.delete(name);
    return found;
  }

  /** Adopts a node's sightings. Its sighting of itself counts only if it was sighted before: it may have no state yet. */
  private inherit(from: NodeId, { sightings }: InventoryMessage): void {
    for (const [name, all] of sightings) {
      if (this.knowsVoters(name)) continue;
      const isSighted = this.seen.sightings(name).some(({ node }) => node === from);
      const news = all.filter(({ node }) => node !== from || isSighted);
      if (news.length > 0) this.seen.add(name, news);
    }
  }

  /**
   * Returns what this ring shows about the nodes that have run an engine.
   * @param lacking whether this node lacks the engine, and so cannot tell if those that run it have founded a state
   */
  private sight(name: string, { sequence: ring }: RingId, lacking: boolean): readonly Sighting[] {
    const { members, listed } = this;
    if (listed.length === 0) return [];
    const itemOf = (node: NodeId): Item | undefined => members.get(node)?.get(name);
    const running = lacking
      ? [...members.keys()].filter((node) => itemOf(node)?.status === Status.current)
      : [];
    // Absent nodes outside the list count as retired once a listed node is a voter, which knows whom to wait for.
    const hasVoter = listed.some((node) => itemOf(node)?.voters.includes(node));
    const nodes = new Set([...running, ...this.seen.sightings(name).map(({ node }) => node)]);
    return [...nodes].flatMap((node) => {
      const { status = Status.retired } = itemOf(node) ?? {};
      if (!members.has(node) && (!hasVoter || listed.includes(node))) return [];
      return { node, ring, holds: status === Status.retired ? Holds.nothing : Holds.unknown };
    });
  }

  private knowsVoters(stem: string): boolean {
    return this.engines.some(
      ({ identity, participation }) =>
        stemOf(identity.name) === stem && (participation.custodian?.voters.length ?? 0) > 0,
    );
  }

  private get listed(): readonly NodeId[] {
    return this.nodelist.nodes.filter(({ votes }) => votes > 0).map(({ nodeId }) => nodeId);
  }

  private get retired(): readonly string[] {
    return String(this.database.get(RETIRED)?.value ?? '').match(/[\w-]+/g) ?? [];
  }

  private has(stem: string): boolean {
    const names = [...this.engines.map(({ identity }) => identity.name), ...this.banned.keys()];
    return names.includes(stem) || names.some((name) => stemOf(name) === stem);
  }
}
