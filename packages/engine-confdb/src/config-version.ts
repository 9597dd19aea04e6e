import { value, ValueType } from '@coterie/sdk';
import type { Cluster, Database, Infer, Logger, NodeId, Outbox, SyncView, Synchroniser } from '@coterie/sdk';
import { CATCHING_UP } from '@coterie/sdk/host';
import { valueFromBytes, valueToBytes } from './value-bytes.js';
import { ANNOUNCE, Announcement, Reason } from './wire.js';

const KEY = 'totem.config_version';

/**
 * Compares the members' versions of the configuration. A node that joins with an older version than that of another
 * member stops (cmap_sync_activate). A node without a version, or with version 0, does not stop.
 */
export class ConfigVersion implements Synchroniser {
  private highest = 0n;
  /** Whether a member of the previous ring is in this one too. After a start there is none, not even this node. */
  private accompanied = false;
  private compared = false;
  /** The version that this node must have after its attempt to catch up. */
  private required: bigint | undefined;

  constructor(
    private readonly cluster: Cluster,
    private readonly database: Database,
    private readonly logger: Logger,
    private readonly outbox: Outbox,
  ) {}

  start(): void {
    this.database.track(KEY, false, () =>
      this.outbox.duringSync.send(ANNOUNCE, Announcement, this.announcement(Reason.configVersionChanged)),
    );
    this.database.track(CATCHING_UP, false, () => {
      const { required } = this;
      if (required === undefined || this.database.get(CATCHING_UP) !== undefined) return;
      this.required = undefined;
      if (this.own() < required) this.stop(required);
    });
  }

  init(view: SyncView): void {
    this.accompanied = view.transitional.length > 0;
    this.highest = this.own();
  }

  process(): 'done' | 'again' {
    const announcement = this.announcement(Reason.synchronisation);
    return this.outbox.duringSync.flush() && this.cluster.multicast(ANNOUNCE, Announcement, announcement)
      ? 'done'
      : 'again';
  }

  activate(): void {
    if (!this.accompanied || this.compared) return;
    this.compared = true;
    const own = this.own();
    if (own === 0n || this.highest === own) return;
    if (this.database.get(CATCHING_UP) === undefined) this.stop(this.highest);
    else this.required = this.highest;
  }

  abort(): void {}

  receive(announcement: Infer<typeof Announcement>, from: NodeId): void {
    const item = announcement.items.find(({ key }) => key === KEY);
    const stored = item && valueFromBytes(item.type, item.value);
    const version = stored?.type === ValueType.uint64 ? stored.value : 0n;
    if (from !== this.cluster.nodeId && version > this.highest) this.highest = version;
    this.database.set(`runtime.members.${from}.config_version`, value.u64(version));
  }

  private stop(highest: bigint): void {
    const reason = `config_version ${this.own()} of this node is older than ${highest} of another member`;
    this.logger.error(reason);
    this.cluster.shutdown(reason, 'configVersion');
  }

  private own(): bigint {
    const version = this.database.get(KEY);
    return version?.type === ValueType.uint64 ? version.value : 0n;
  }

  private announcement(reason: number): Infer<typeof Announcement> {
    const version = this.database.get(KEY);
    return { reason, items: [{ key: KEY, type: version?.type ?? 0, value: valueToBytes(version) }] };
  }
}
