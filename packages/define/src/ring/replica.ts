import { replicateEntries, type StateSynchroniser, type SyncDelivery } from '@coterie/contract';
import type { EngineClock } from './clock/engine-clock.js';
import { memoryReasonOf } from './durability.js';
import { unusable, type HandlerEnvironment } from '../handlers/invocation.js';
import { capacityOf, heldBytesOf } from '../storage/memory-model.js';
import { MemoryShare } from './limits/memory-share.js';
import { DEFAULT_MAX_BYTES, Quota, type QuotaSource } from '../storage/quota.js';
import { Peers } from './peers.js';
import type { Ports } from './ports.js';
import { SafeVersion } from './reads/safe-version.js';
import type { Machine } from './state/machine.js';
import { StateReplica } from './state/state-replica.js';
import { Entry, EntryKind, TABLES_MARKER } from '../storage/entry.js';
import { StoredText } from '../storage/memory/stored-text.js';
import { TableMachine } from './tables/machine.js';
import type { Version } from '../definition/version.js';

/** This node's copy of an engine's data, as the replication sees it: tables, or a `state`, but never both. */
export class Replica {
  readonly sync: StateSynchroniser;
  readonly peers: Peers;
  readonly state: StateReplica;
  readonly limits: QuotaSource;
  tables = new TableMachine();
  readonly safe = new SafeVersion(this.tables.store);
  private isComplete = true;
  /** False until the first ring. Until then, entries come from this node's disk. */
  private hasRing = false;
  readonly share: MemoryShare;
  private readonly latest: Version;
  /** With a `state`, each commit to the disk compares all entries. */
  private rescan: (() => void) | undefined;

  /** @param loaded called for each entry from the disk or from another member */
  constructor(
    private readonly versions: readonly Version[],
    private readonly ports: Ports,
    environment: HandlerEnvironment,
    clock: EngineClock,
    deliveries: readonly SyncDelivery[],
    private readonly loaded: () => void,
  ) {
    this.latest = versions.at(-1)!;
    const { name, maxBytes = DEFAULT_MAX_BYTES } = this.latest.spec;
    const memoryReason = memoryReasonOf(this.latest.spec, ports);
    const durable = memoryReason === undefined;
    const memory = this.latest.tables && ports.NodeMemory;
    this.peers = new Peers(ports.Cluster, this.latest, clock, memory && capacityOf(memory), memoryReason);
    this.share = new MemoryShare(name, maxBytes, memory, () => this.tables.store);
    const heldBytes = (): number => (memory === undefined ? 0 : heldBytesOf(memory));
    this.limits = {
      maxBytes,
      capacity: () => this.peers.smallest(heldBytes),
      neighbours: () => [...(memory?.users.values() ?? [])].filter((user) => user !== this.share),
    };
    this.state = new StateReplica(
      versions.filter(({ tables }) => tables === undefined),
      durable,
      ports,
      environment,
      () => this.peers.allRefuseEffects,
    );
    const replication = replicateEntries<Entry>(
      Entry,
      {
        entries: () =>
          this.tables.started ? [TABLES_MARKER, ...this.tables.store.entries()] : this.state.entries(),
        keyed: () => (this.tables.started ? marked(this.tables.store.keyed()) : this.state.keyed()),
        compacted: () => (this.tables.started ? marked(this.tables.store.compacted()) : undefined),
        clear: () => {
          if (this.hasRing) this.share.beginTransfer();
          this.complete = false;
          clock.stop();
          this.adopt(new TableMachine(this.tables.store.successor()));
        },
        add: (entry) => this.load(entry),
        release: (entry) => entry instanceof StoredText && entry.release(),
        ...(this.latest.tables !== undefined && {
          track: (changed, rescan) => {
            this.tables.store.changed = changed;
            this.rescan = rescan;
          },
        }),
      },
      {
        durable,
        compare: () => (this.tables.started ? this.tables.store.sample() : this.state.machine.state),
      },
    );
    this.sync = this.extend(replication, deliveries);
  }

  /** False while this node receives the state of another member. */
  get complete(): boolean {
    return this.isComplete;
  }

  set complete(isComplete: boolean) {
    this.isComplete = isComplete;
    if (isComplete) this.share.endTransfer();
  }

  /** An engine that nobody has used begins with the latest version that all members have. */
  get usesTables(): boolean {
    const { latest } = this;
    if (this.tables.started || this.state.machine.started) return this.tables.started;
    return (
      latest.tables !== undefined &&
      (latest.earlier === undefined || latest.number <= this.ports.Cluster.wire)
    );
  }

  get machine(): TableMachine | Machine {
    return this.usesTables ? this.tables : this.state.machine;
  }

  quota(): Quota {
    return new Quota(this.tables.store, this.limits);
  }

  /** Replaces all data with these tables. */
  adopt(tables: TableMachine): void {
    tables.store.changed = this.tables.store.changed;
    this.tables = tables;
    this.safe.replace(tables.store);
    this.state.clear();
  }

  private *load(entry: Entry): Generator<undefined, void> {
    if (entry instanceof StoredText) this.loadTables(entry);
    else if (entry[0] === EntryKind.unusable) {
      if (this.latest.tables === undefined || !entry.equals(TABLES_MARKER))
        throw unusable(entry.toString('utf8', 1));
    } else if (this.versions[0]!.tables !== undefined)
      throw unusable('its data is that of a definition with "state": name that in "upgrade.from"');
    else yield* this.state.load(entry);
    this.loaded();
  }

  private loadTables(entry: StoredText): void {
    try {
      this.share.loading(() => this.tables.load(entry));
    } catch (error) {
      // The other engines need the memory.
      this.adopt(new TableMachine());
      throw error;
    }
  }

  private extend(inner: StateSynchroniser, deliveries: readonly SyncDelivery[]): StateSynchroniser {
    const { peers } = this;
    return {
      get disks() {
        return inner.disks ?? 'ok';
      },
      deliveries: [...inner.deliveries!, peers.delivery, ...deliveries],
      housekeeping: () => inner.housekeeping?.(),
      connect: (cluster) => inner.connect!(cluster),
      delivered: () => {
        inner.delivered!();
        // This runs before the step is applied, so the step with which the tables begin is rescanned too.
        if (!this.tables.started) this.rescan?.();
      },
      init: (view) => {
        this.hasRing = true;
        peers.init(view);
        inner.init(view);
      },
      process: () => (peers.announce(this.usesTables) ? inner.process() : 'again'),
      activate: () => inner.activate(),
      abort: () => inner.abort(),
    };
  }
}

function* marked(entries: Iterable<readonly [string, Entry]>): Generator<readonly [string, Entry], void> {
  yield ['', TABLES_MARKER];
  yield* entries;
}
