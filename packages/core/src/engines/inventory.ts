import {
  bytes,
  list,
  struct,
  u8,
  u16,
  u32,
  type Database,
  type NodeId,
  type Nodelist,
  type Storage,
} from '@coterie/contract';
import type { Peers } from '@coterie/contract/host';
import { attempt } from '@coterie/contract/internal';
import type { RunningEngine } from './running-engine.js';
import { SeenEngines } from './seen-engines.js';
import { hasUsedFolder, stemOf, storesIn } from './state-folder.js';

export const RETIRED = 'quorum.retired_engines';
const NAME = /^\w[\w-]{0,99}$/;
/** Far more engines than a node can synchronise. */
const MAX_ITEMS = 1024;

/** `held`: the node has files of the engine, or an instance with the SDK of an earlier release. */
const Status = { held: 0, current: 1, retired: 2, dormant: 3 } as const;
const Item = struct({ status: u8, size: u8, count: u16, voters: list(u32, 'count'), name: bytes('size') });
const Message = struct({ incarnation: u32, items: list(Item) });

interface Item {
  readonly status: number;
  readonly voters: readonly NodeId[];
}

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

  constructor(
    private readonly me: NodeId,
    private readonly incarnation: number,
    private readonly database: Database,
    private readonly nodelist: Nodelist,
    private readonly storage: Storage,
  ) {
    this.seen = new SeenEngines(me, storage);
  }

  /** Scans the folder. Returns whether it has stores without an engine. */
  findOrphans(): boolean {
    const files = attempt(() => this.storage.list?.()) ?? [];
    const ignored = storesIn(files).filter(
      ({ engine, node = this.me }) =>
        (node === this.me || !hasUsedFolder(files, engine, this.me)) &&
        NAME.test(engine) &&
        !this.has(engine),
    );
    this.orphans = new Map(ignored.map(({ engine, file }) => [engine, file]));
    return ignored.length > 0;
  }

  encode(): Uint8Array {
    const items = new Map<string, Item>();
    for (const name of [...this.orphans.keys(), ...this.banned.keys()])
      items.set(stemOf(name), { status: Status.held, voters: [] });
    for (const name of this.retired)
      if (!this.has(name)) items.set(name, { status: Status.retired, voters: [] });
    for (const { identity, participation } of this.engines) {
      const { custodian } = participation;
      if (custodian === undefined) continue;
      const status =
        custodian.voters === undefined ? Status.held : custodian.dormant ? Status.dormant : Status.current;
      items.set(stemOf(identity.name), {
        status,
        voters: custodian.voters ?? [],
      });
    }
    const all = [...items].filter(([name]) => NAME.test(name));
    const named = all.map(([name, item]) => ({ ...item, name: new TextEncoder().encode(name) }));
    const message = { incarnation: this.incarnation, items: named };
    const data = new Uint8Array(Message.size(message));
    Message.encode(message, new DataView(data.buffer), 0);
    return data;
  }

  /**
   * Returns the members that have restarted since their last inventory.
   * @param inventories the inventories of the members that have sent one
   */
  record(inventories: ReadonlyMap<NodeId, Uint8Array>, corosync: readonly NodeId[]): readonly NodeId[] {
    const before = this.incarnations;
    this.corosync = corosync;
    this.members = new Map();
    this.incarnations = new Map();
    for (const [node, data] of inventories) {
      const message = Message.decode(new DataView(data.buffer, data.byteOffset), 0, data.length);
      if (!message.ok) continue;
      const { incarnation, items } = message.value;
      const named = items
        .slice(0, MAX_ITEMS)
        .map((item) => [String.fromCharCode(...item.name), item] as const);
      this.members.set(node, new Map(named.filter(([name]) => NAME.test(name))));
      this.incarnations.set(node, incarnation);
    }
    for (const name of this.missing().keys()) this.seen.mark(name, this.foundersOf(name));
    return [...before].filter(([node, was]) => this.incarnations.get(node) !== was).map(([node]) => node);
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
        const needed =
          voters.includes(this.me) || (voters.length > 0 && listed.every((node) => voters.includes(node)));
        found.set(name, { why: `node ${member} runs it${needed ? ' and counts on this node' : ''}`, needed });
      }
    for (const [name, file] of this.orphans)
      found.set(name, { why: `the state folder has its data in ${file}`, needed: true });
    for (const name of this.retired) found.delete(name);
    return found;
  }

  /** The members that run an engine, if no listed node does or votes for it. */
  private foundersOf(name: string): readonly NodeId[] {
    const running = [...this.members].filter(([, items]) => items.get(name)?.status === Status.current);
    const involved = new Set(running.flatMap(([node, items]) => [node, ...items.get(name)!.voters]));
    const { listed } = this;
    return listed.length === 0 || listed.some((node) => involved.has(node))
      ? []
      : running.map(([node]) => node);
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
