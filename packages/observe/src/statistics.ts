import { value, type LinkStatus, type Timer, type Timers, type Transport } from '@coterie/contract';
import { isDatabaseKey } from '@coterie/contract/internal';
import type { ConnectionKeys } from './connections.js';
import type { StallDetector } from './stall-detector.js';
import { eachDirection, eachStatistic, type CountSources, type Traffic } from './counts.js';
import type { MemoryDatabase } from './database/database.js';
import { linkKeys } from './link-keys.js';
import { MirroredKeys } from './mirrored-keys.js';

const INTERVAL = 1000;
/**
 * After more attempts than these to form a ring, one after the other, packets are probably blocked
 * (MAX_NO_CONT_GATHER).
 */
const MAX_CONTINUOUS_GATHER = 3;

/** These keys have corosync's types. All others are u64. */
const U32 = new Set([
  'stats.pg.msg_queue_avail',
  'stats.pg.msg_reserved',
  'stats.srp.continuous_gather',
  'stats.srp.continuous_sendmsg_failures',
  'stats.srp.mtt_rx_token',
  'stats.srp.avg_token_workload',
  'stats.srp.avg_backlog_calc',
]);
const U8 = new Set(['stats.srp.firewall_enabled_or_nic_failure']);
/** These show a present value and not a sum, so there is nothing to clear. */
const GAUGES = new Set([
  ...['stats.ipcs.global.active', 'stats.srp.time_since_token_last_received'],
  ...U32,
  ...U8,
]);

const STATS = 'stats.';
const CLEAR = 'stats.clear.';
/** The counters that start from zero when a key below `stats.clear.` is set (stats_map_set in stats.c). */
const clearable: ReadonlyMap<string, readonly string[]> = new Map([
  ['totem', ['stats.srp.']],
  ['knet', ['stats.transport.']],
  ['ipc', ['stats.ipcs.']],
  ['schedmiss', []],
  ['all', ['stats.srp.', 'stats.transport.', 'stats.ipcs.']],
]);

export interface StatisticsSources extends CountSources {
  readonly database: MemoryDatabase;
  readonly transport: Transport;
  readonly clients: () => number;
  readonly connections: Pick<ConnectionKeys, 'refresh' | 'clear' | 'closings'>;
  readonly stalls: Pick<StallDetector, 'clear'>;
  /** Gets the state of the links at each look. */
  readonly linksSeen?: (links: readonly LinkStatus[]) => void;
}

/** Shows the daemon's counters in the database under corosync's names, once a second while somebody reads them. */
export class Statistics {
  private readonly timer: Timer;
  private readonly links: MirroredKeys;
  /** What the transport shows besides its counters. */
  private readonly details: MirroredKeys;
  /** The numbers that are in the database, so that only changes are written. */
  private readonly shown = new Map<string, number>();
  /** The messages of each function, in both directions, when its keys were last written. */
  private readonly messages = new Map<Traffic, number>();
  /** The values of counters at the time when they were cleared. */
  private readonly cleared = new Map<string, number>();

  constructor(
    timers: Timers,
    private readonly sources: StatisticsSources,
  ) {
    this.timer = timers.timer(() => this.start());
    const { database } = sources;
    this.links = new MirroredKeys(database);
    this.details = new MirroredKeys(database);
    database.track(CLEAR, true, ({ kind, key }) => {
      if (kind === 'delete') return;
      database.delete(key);
      this.clear(key.slice(CLEAR.length));
    });
  }

  start(): void {
    this.refresh();
    this.timer.start(INTERVAL);
  }

  stop(): void {
    this.timer.stop();
    // A closed transport must not be asked.
    this.sources.database.runDeferred(STATS);
  }

  refresh(): void {
    const { database, transport, linksSeen } = this.sources;
    const links = transport.links();
    database.updateLazily(STATS, () => this.showStatistics(), CLEAR);
    database.updateLazily('runtime.links.', () => this.links.show(linkKeys(links)));
    this.showTraffic();
    linksSeen?.(links);
  }

  private showTraffic(): void {
    for (const traffic of this.sources.router.traffic()) {
      const messages = traffic.sent.value + traffic.received.value;
      if (this.messages.get(traffic) === messages) continue;
      this.messages.set(traffic, messages);
      eachDirection(traffic, (key, count) => this.show(key, count));
    }
  }

  private showStatistics(): void {
    const { transport, clients, connections } = this.sources;
    eachStatistic(this.sources, (key, count) => this.show(key, count));
    const stuck = (this.shown.get('stats.srp.continuous_gather') ?? 0) > MAX_CONTINUOUS_GATHER;
    this.show('stats.srp.firewall_enabled_or_nic_failure', stuck ? 1 : 0);
    this.show('stats.ipcs.global.active', clients());
    this.show('stats.ipcs.global.closed', connections.closings);
    connections.refresh();
    this.details.show(
      Array.from(transport.statistics?.() ?? [], ([key, current]) => [`stats.${key}`, current]),
    );
  }

  private clear(what: string): void {
    const prefixes = clearable.get(what) ?? [];
    this.showStatistics();
    for (const [key, count] of this.shown) {
      if (GAUGES.has(key) || !prefixes.some((prefix) => key.startsWith(prefix))) continue;
      this.cleared.set(key, (this.cleared.get(key) ?? 0) + count);
    }
    if (prefixes.includes('stats.ipcs.')) this.sources.connections.clear();
    if (prefixes.includes('stats.transport.')) this.sources.transport.clearStatistics?.();
    if (what === 'schedmiss' || what === 'all') this.sources.stalls.clear();
    this.refresh();
    this.sources.database.runDeferred(STATS);
  }

  private show(key: string, counted: number): void {
    const count = counted - (this.cleared.get(key) ?? 0);
    if (this.shown.get(key) === count) return;
    this.shown.set(key, count);
    // A plugin may use a name that is not a valid key.
    if (isDatabaseKey(key)) this.sources.database.set(key, typed(key, count));
  }
}

function typed(key: string, count: number) {
  const whole = Number.isFinite(count) ? Math.max(0, Math.floor(count)) : 0;
  if (U8.has(key)) return value.u8(Math.min(whole, 0xff));
  if (U32.has(key)) return value.u32(Math.min(whole, 0xffffffff));
  return value.u64(BigInt.asUintN(64, BigInt(whole)));
}
