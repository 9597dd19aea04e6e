import { u32, value, type Database, type NodeEvent } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { MemberReports } from './member-reports.js';
import type { KeyEntries } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

/** A process is starved if it was paused for this percentage of a window. */
const STARVED_PERCENT = 25;
const WINDOW_MS = 10_000;
/** A few freezes are no lack of CPU time. */
const MIN_PAUSES = 4;

/**
 * A member that lacks CPU time tells the others, because it delays the token for all. Each shows that in its database:
 * `runtime.ring.starved.2` is 63 if node 2 was paused for at least 63 % of the time. A sound ring sends nothing.
 */
export class StarvedMembers {
  private readonly reports: MemberReports<number>;
  private window = { elapsed: 0, paused: 0, longest: 0, pauses: 0 };
  /** The share in the last complete window. It is 0 if the node is not starved. */
  private percent = 0;

  constructor(
    database: Database,
    totem: Pick<Totem, 'join' | 'multicast' | 'progress'>,
    cluster: Pick<NodeState, 'open' | 'synchronising'>,
  ) {
    this.reports = new MemberReports(database, totem, cluster, 'coterie-pauses', u32, () => this.keys());
  }

  sampled(interval: number, paused: number): void {
    const { window } = this;
    window.elapsed += interval + paused;
    window.paused += paused;
    window.longest = Math.max(window.longest, paused);
    if (paused > 0) window.pauses++;
    if (window.elapsed < WINDOW_MS) return;
    const percent = Math.floor((100 * (window.paused - window.longest)) / window.elapsed);
    this.percent = percent >= STARVED_PERCENT && window.pauses >= MIN_PAUSES ? percent : 0;
    this.window = { elapsed: 0, paused: 0, longest: 0, pauses: 0 };
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'links') this.report();
    else if (event.kind === 'transitional' || event.kind === 'regular')
      this.reports.ringChanged(event.joined, event.left);
  }

  /** Once a second. */
  private report(): void {
    const items = this.percent === 0 ? [] : [this.percent];
    if (this.reports.look()) this.reports.update(items, items.join());
  }

  private keys(): KeyEntries {
    return [...this.reports.latest].map(([from, { items }]) => [
      `runtime.ring.starved.${from}`,
      value.u32(Math.min(100, items[0]!)),
    ]);
  }
}
