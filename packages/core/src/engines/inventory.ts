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
} from '@coterie/sdk';
import { attempt, type Peers } from '@coterie/sdk/internal';
import type { RunningEngine } from './running-engine.js';
import { stemOf, storesIn } from './state-folder.js';

export const RETIRED = 'quorum.retired_engines';
const NAME = /^[\w-]{1,100}$/;
/** Far more engines than a node can synchronise. */
const MAX_ITEMS = 1024;

/** `held`: the node has files of the engine, a failed instance, or one with the SDK of an earlier release. */
const Status = { held: 0, current: 1, retired: 2 } as const;
const Items = list(
  struct({ status: u8, size: u8, count: u16, voters: list(u32, 'count'), name: bytes('size') }),
);

interface Item {
  readonly status: number;
  readonly voters: readonly NodeId[];
}

/** Which member has which replicated engine. The members exchange that at the beginning of each synchronisation. */
export class Inventory {
  engines: readonly RunningEngine[] = [];
  /** Why an installed engine was not even constructed, by its name. */
  readonly banned = new Map<string, string>();
  /** The stores in this node's folder that have no engine here, by the name of the engine. */
  private orphans = new Map<string, string>();
  private members = new Map<NodeId, ReadonlyMap<string, Item>>();
  private corosync: readonly NodeId[] = [];

  constructor(
    private readonly me: NodeId,
    private readonly database: Database,
    private readonly nodelist: Nodelist,
    private readonly storage: Storage,
  ) {}

  /** Reads the folder. True: it has stores without an engine. */
  findOrphans(): boolean {
    const stores = storesIn(attempt(() => this.storage.list?.()) ?? []);
    const own = stores.filter(
      ({ engine, node = this.me }) => node === this.me && NAME.test(engine) && !this.has(engine),
    );
    this.orphans = new Map(own.map(({ engine, file }) => [engine, file]));
    return own.length > 0;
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
      const status = custodian.voters === undefined ? Status.held : Status.current;
      items.set(stemOf(identity.name), {
        status,
        voters: (custodian.dormant ? undefined : custodian.voters) ?? [],
      });
    }
    const all = [...items].filter(([name]) => NAME.test(name));
    const named = all.map(([name, item]) => ({ ...item, name: new TextEncoder().encode(name) }));
    const data = new Uint8Array(Items.size(named));
    Items.encode(named, new DataView(data.buffer), 0);
    return data;
  }

  /** @param inventories those of the members that have sent one */
  heard(inventories: ReadonlyMap<NodeId, Uint8Array>, corosync: readonly NodeId[]): void {
    this.corosync = corosync;
    this.members = new Map([...inventories].map(([node, data]) => [node, decode(data)]));
  }

  /** See the SDK's `Recovery.peers`. */
  peers(engine: string, speakers: readonly NodeId[]): Peers | undefined {
    const name = stemOf(engine);
    const statusOf = (node: NodeId): number | undefined => this.members.get(node)?.get(name)?.status;
    if (speakers.some((node) => statusOf(node) !== Status.current)) return undefined;
    const others = [...this.members.keys()].filter(
      (node) => statusOf(node) !== undefined && !speakers.includes(node),
    );
    const retired = others.filter((node) => statusOf(node) === Status.retired);
    return { corosync: this.corosync, retired, suspended: others.filter((node) => !retired.includes(node)) };
  }

  /** By name, the engines that this node should run and does not have, each with the evidence. */
  missing(): ReadonlyMap<string, string> {
    const found = new Map<string, string>();
    const listed = this.nodelist.nodes.filter(({ votes }) => votes > 0);
    for (const [member, items] of this.members)
      for (const [name, { voters }] of items) {
        if (voters.length === 0 || found.has(name) || this.has(name)) continue;
        // An engine that is being rolled out, or is meant for some nodes, has only those as its voters.
        if (voters.includes(this.me) || listed.every(({ nodeId }) => voters.includes(nodeId)))
          found.set(name, `node ${member} runs it and counts on this node`);
      }
    for (const [name, file] of this.orphans) found.set(name, `the state folder has its data in ${file}`);
    for (const name of this.retired) found.delete(name);
    return found;
  }

  private get retired(): readonly string[] {
    return String(this.database.get(RETIRED)?.value ?? '').match(/[\w-]+/g) ?? [];
  }

  private has(stem: string): boolean {
    const names = [...this.engines.map(({ identity }) => identity.name), ...this.banned.keys()];
    return names.includes(stem) || names.some((name) => stemOf(name) === stem);
  }
}

function decode(data: Uint8Array): ReadonlyMap<string, Item> {
  const items = Items.decode(new DataView(data.buffer, data.byteOffset), 0, data.length);
  const named = (items.ok ? items.value.slice(0, MAX_ITEMS) : []).map(
    (item) => [String.fromCharCode(...item.name), item] as const,
  );
  return new Map(named.filter(([name]) => NAME.test(name)));
}
