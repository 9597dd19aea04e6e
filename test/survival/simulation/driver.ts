import { CoterieError, value, type NodeId } from '@coterie/sdk';
import { plugin as locks } from '@coterie/engine-locks';
import {
  cluster,
  type SimulatedBackup,
  type SimulatedCluster,
  type SimulatedFolder,
  type SimulatedNode,
  type SimulatedPlugin,
} from '@coterie/testkit';
import {
  DOWN,
  MACHINES,
  STATE_KEYS,
  statusOf,
  type DiskState,
  type Driver,
  type Ending,
  type Launch,
  type Setup,
  type Status,
  type Stored,
  type Timing,
} from '../driver.js';
import { NAME, ledgerPlugin, type LedgerClient, type LedgerKind } from '../ledger.js';
import { valuesIn } from '../values.js';
import { SimulatedCalls } from './calls.js';
import { VirtualTime } from './virtual-time.js';

/** Short timeouts, and a token that rests early: idle rotations would take most of the time. */
const CONFIG = {
  totem: { token: 1000, join: 200, merge: 400, seqno_unchanged_const: 3 },
  quorum: { founding_timeout: 3000, handover_timeout: 5000 },
};
/** Fencing tokens follow only clocks that show 2026 or later. */
const WALL_OFFSET_MS = 1e11;
const LOCKS: SimulatedPlugin = { name: 'locks', plugin: locks, wire: { min: 2, max: 2 } };
const ledgers = new Map<string, SimulatedPlugin>();

function ledgerOf(kind: LedgerKind): SimulatedPlugin {
  const key = `${kind.replication} ${kind.durable}`;
  if (!ledgers.has(key)) ledgers.set(key, { name: NAME, plugin: ledgerPlugin(kind) });
  return ledgers.get(key)!;
}

/** The testkit's cluster. */
export class SimulatedDriver implements Driver {
  readonly timing: Timing = { deadlineMs: 25_000, settleMs: 7000, pollMs: 200 };
  readonly time: VirtualTime;
  readonly cluster: SimulatedCluster;
  private readonly calls: SimulatedCalls;
  private readonly launches = new Map<NodeId, Launch>();
  private readonly lives: SimulatedNode[] = [];
  private readonly copies = new Map<string, SimulatedFolder>();
  private lastBackup: SimulatedBackup = new Map();

  constructor(
    private readonly setup: Setup,
    seed: number,
  ) {
    const plugins = (node: NodeId): SimulatedPlugin[] =>
      this.launches.get(node)?.hasEngine ? [LOCKS, ledgerOf(setup)] : [LOCKS];
    const nodelist = Object.fromEntries((setup.nonVoters ?? []).map((node) => [node, { quorum_votes: 0 }]));
    this.cluster = cluster({
      nodes: MACHINES,
      nodelist,
      seed,
      plugins,
      folders: setup.folders,
      config: { ...CONFIG, totem: { ...CONFIG.totem, quarantine: setup.sick ? 'yes' : 'no' } },
    });
    this.time = new VirtualTime(this.cluster);
    this.calls = new SimulatedCalls(this.cluster, this.time, setup);
    for (const node of MACHINES) this.cluster.disk(node).latency = this.cluster.random.pick([0, 0, 0, 2, 20]);
  }

  /** The lines that all nodes have logged, each with its time in front. */
  logs(): string[] {
    return this.lives.flatMap(({ id, log }) => log.map((line) => line.replace(' ', `     [${id}] `)));
  }

  now(): number {
    return this.cluster.now;
  }

  sleep(milliseconds: number): Promise<void> {
    return this.time.wait(milliseconds);
  }

  diskWrites(node: NodeId, count: number): Promise<void> {
    const disk = this.cluster.disk(node);
    const wanted = disk.writes + count;
    return this.time.until(() => disk.writes >= wanted, this.timing.settleMs);
  }

  start(node: NodeId, launch: Launch): void {
    const twoNode = this.setup.twoNode && launch.listed.length === 2;
    this.launches.set(node, launch);
    this.cluster.list(launch.listed, node);
    this.cluster.write(
      { totem: { cluster_name: launch.cluster }, quorum: { two_node: Number(twoNode) } },
      node,
    );
    try {
      this.cluster.start(node);
    } catch (error) {
      // A daemon that cannot store its ring id exits.
      if (error instanceof CoterieError && error.code === 'COTERIE_E_STATE_WRITE') return;
      throw error;
    }
    this.cluster.node(node).process.wallOffset = WALL_OFFSET_MS;
    this.lives.push(this.cluster.node(node));
  }

  async reload(nodes: readonly NodeId[], listed: readonly NodeId[]): Promise<void> {
    // A daemon takes no reload before it has started.
    await this.sleep(1);
    for (const node of nodes) {
      this.cluster.list(listed, node);
      this.cluster.reload({}, node);
    }
  }

  async end(node: NodeId, how: Ending): Promise<void> {
    if (!this.isUp(node)) return;
    if (how !== 'stop') return this.cluster[how](node);
    this.cluster.leave(node);
    await this.time.until(() => !this.isUp(node), this.timing.deadlineMs);
    if (this.isUp(node)) throw new Error(`node ${node} does not stop`);
  }

  isUp(node: NodeId): boolean {
    return this.cluster.alive(node) !== undefined;
  }

  async cut(nodes: readonly NodeId[]): Promise<void> {
    this.cluster.heal();
    if (nodes.length > 0)
      this.cluster.partition(
        nodes,
        MACHINES.filter((node) => !nodes.includes(node)),
      );
  }

  async status(node: NodeId): Promise<Status> {
    const database = this.cluster.alive(node)?.executive.database;
    return database === undefined ? DOWN : statusOf((key) => database.get(STATE_KEYS + key)?.value);
  }

  async write(node: NodeId, written: string): Promise<boolean> {
    return (await this.calls.ledger(node, 'add', written)) !== undefined;
  }

  read(node: NodeId): Promise<readonly string[] | undefined> {
    return this.calls.ledger(node, 'all');
  }

  client(node: NodeId): LedgerClient {
    return this.calls.client(node);
  }

  lock(node: NodeId): Promise<bigint | undefined> {
    return this.calls.lock(node);
  }

  async failEngine(node: NodeId): Promise<void> {
    await this.calls.ledger(node, 'fail');
  }

  async force(node: NodeId): Promise<void> {
    this.cluster.alive(node)?.executive.database.set('runtime.force_state', value.string('yes'));
  }

  async setDisk(node: NodeId, state: DiskState): Promise<void> {
    Object.assign(this.cluster.disk(node), { noSpace: state === 'full', full: state === 'read-only' });
  }

  stored(node: NodeId): Stored {
    const { stores, backups } = this.cluster.disk(node).contents;
    return {
      inStores: [...stores.values()].flatMap(({ damaged, records }) =>
        damaged ? [] : valuesIn(records.values()),
      ),
      inBackups: [...backups.values()].flatMap(valuesOf),
    };
  }

  saveFolder(node: NodeId, copy: string): void {
    this.copies.set(copy, this.cluster.disk(node).copy());
  }

  replaceFolder(node: NodeId, copy?: string): void {
    if (copy === undefined) this.cluster.disk(node).wipe();
    else this.cluster.disk(node).replace(this.copies.get(copy)!);
  }

  damageStore(node: NodeId): void {
    this.cluster.disk(node).store(NAME).damage();
  }

  async backup(node: NodeId): Promise<readonly string[] | undefined> {
    const backup = this.cluster.alive(node)?.backup();
    return backup && valuesOf((this.lastBackup = backup));
  }

  async restore(node: NodeId): Promise<void> {
    this.cluster.disk(node).restore(this.lastBackup);
  }
}

function valuesOf(backup: SimulatedBackup): string[] {
  return valuesIn((backup.get(NAME) ?? []).map(([, bytes]) => bytes));
}
