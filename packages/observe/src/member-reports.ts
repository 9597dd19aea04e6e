import { list, struct, u32, type Codec, type Database, type Field, type NodeId } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { MirroredKeys, type KeyEntries } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

/** Looks between two reports of the same. They also let the others hear this node. */
const REPEAT = 10;
/** After this many looks without a new one, a report has expired. */
const EXPIRY = 3 * REPEAT;
/** More than a ring has members. */
const MAX_ENTRIES = 1024;

/**
 * The lists that the members send each other about their links, and the latest of each. corosync nodes have not
 * joined the group, and ignore it.
 */
export class MemberReports<T> {
  readonly latest = new Map<NodeId, { readonly items: readonly T[]; age: number }>();
  private readonly keys: MirroredKeys;
  private readonly codec: Codec<{ readonly items: readonly T[] }>;
  /** Looks since this node's last report. */
  private silent = 0;
  /** The progress of the ring at the last look. */
  private progress = 0;
  /** The summary of the last report that {@link update} has sent. */
  private summary = '';

  /** @param describe returns the keys that show {@link latest} in the database */
  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'progress'>,
    private readonly cluster: Pick<NodeState, 'open' | 'synchronising'>,
    private readonly group: string,
    item: Field<T>,
    private readonly describe: () => KeyEntries,
  ) {
    this.keys = new MirroredKeys(database);
    this.codec = struct({ count: u32, items: list(item, 'count') });
    totem.join(group, (from, bytes, offset, length) => {
      const report = this.codec.decode(bytes, offset, length);
      if (!report.ok || report.value.items.length > MAX_ENTRIES) return;
      if (report.value.items.length === 0) this.latest.delete(from);
      else this.latest.set(from, { items: report.value.items, age: 0 });
      this.keys.show(describe());
    });
  }

  /** Whether the others should hear this node's report again. */
  get due(): boolean {
    return this.silent >= REPEAT;
  }

  /** @param outdated the nodes whose reports no longer count */
  ringChanged(joined: readonly NodeId[], outdated: readonly NodeId[]): void {
    // A new member does not know the reports.
    if (joined.length > 0) this.silent = REPEAT;
    for (const node of outdated) this.latest.delete(node);
    this.keys.show(this.describe());
  }

  /** Call this once a second. Returns whether this node may report. */
  look(): boolean {
    const { totem, cluster } = this;
    for (const [node, report] of this.latest) {
      if (++report.age <= EXPIRY) continue;
      this.latest.delete(node);
      this.keys.show(this.describe());
    }
    this.silent++;
    // Reports must not pile up in a stalled ring, and only a token that has passed a member shows that it is alive.
    const moved = totem.progress !== this.progress;
    this.progress = totem.progress;
    return cluster.open && !cluster.synchronising && moved;
  }

  /** Sends the items if their summary has changed, or if a repetition is due. An empty list has an empty summary. */
  update(items: readonly T[], summary: string): void {
    if (summary === this.summary && (items.length === 0 || !this.due)) return;
    if (this.send(items)) this.summary = summary;
  }

  /** Returns false if the ring has no room. */
  send(items: readonly T[]): boolean {
    const report = { items: items.slice(0, MAX_ENTRIES) };
    const bytes = new Uint8Array(this.codec.size(report));
    this.codec.encode(report, new DataView(bytes.buffer), 0);
    if (!this.totem.multicast(this.group, bytes)) return false;
    this.silent = 0;
    return true;
  }
}
