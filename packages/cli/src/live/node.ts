import { ConfdbClient } from '@coterie/engine-confdb/client';
import { QuorumClient, type QuorumState } from '@coterie/engine-quorum/client';
import { readVotes } from '@coterie/engine-quorum/internal';
import { formatRing, type DatabaseValue } from '@coterie/sdk';
import { isClockGauge } from '../status/clock-errors.js';
import { SETTINGS } from '../status/keys.js';
import { snapshot } from '../status/read-snapshot.js';
import type { Snapshot } from '../status/snapshot.js';
import { Notifier } from './notifier.js';

const STATISTICS = 'stats.';
/** The counters that a snapshot has. */
const RING = 'stats.srp.';
/** The daemon counts each visit of the token, and refreshes all of its statistics in the same moment, once a second. */
const PULSE = 'stats.srp.orf_token_rx';
/** Milliseconds between two looks for the first event. */
const TIMEOUT_MS = 1000;
/** Counters and measurements that change all the time. The next refresh shows them. */
const RESTLESS = /\.([rt]x|latency_us)$/;

/**
 * The state of a node that stays up to date. The daemon sends the settings that change, and is only asked for
 * statistics: to read all keys each second would take time from the ring.
 */
export class LiveNode implements AsyncDisposable {
  /** Notifies when something has changed. */
  readonly changed = new Notifier();
  /** Notifies when the daemon has refreshed its statistics. */
  readonly counted = new Notifier();
  /** All settings, and the statistics as of the last {@link read}. */
  readonly keys = new Map<string, DatabaseValue>();
  private state: QuorumState | undefined;
  private loss: Error | undefined;
  /** The statistics that the daemon tells when they change. */
  private readonly kept = new Set<string>();

  private constructor(
    private readonly database: ConfdbClient,
    private readonly statistics: ConfdbClient,
    private readonly quorum: QuorumClient,
  ) {}

  /** @throws CoterieError COTERIE_E_CLIENT_* */
  static async connect(runDir: string, signal: AbortSignal): Promise<LiveNode> {
    const options = { runDir, signal };
    const clients: AsyncDisposable[] = [];
    try {
      const database = await ConfdbClient.connect({ ...options, stale: true });
      clients.push(database);
      const statistics = await ConfdbClient.connect({ ...options, map: 'stats' });
      clients.push(statistics);
      const quorum = await QuorumClient.connect(options);
      clients.push(quorum);
      const node = new LiveNode(database, statistics, quorum);
      signal.addEventListener('abort', () => node.wake(), { once: true });
      await node.follow();
      return node;
    } catch (error) {
      for (const client of clients) await client[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** @throws CoterieError COTERIE_E_CLIENT_LOST if the daemon has gone */
  async snapshot(): Promise<Snapshot> {
    await this.read((key) => key.startsWith(RING) || isClockGauge(key));
    return this.known();
  }

  /** As {@link snapshot}, with the statistics that are here. */
  async known(): Promise<Snapshot> {
    const votes = (await this.quorum.hasProvider())
      ? await readVotes(this.quorum, this.state?.members)
      : undefined;
    if (this.loss !== undefined) throw this.loss;
    const { ring, members, quorate } = this.state!;
    return snapshot(this.keys, { ring: formatRing(ring), members, quorate, votes });
  }

  /** Resolves when the daemon has answered a request. */
  async ping(): Promise<void> {
    await this.statistics.get(PULSE);
  }

  /** Asks for the present values of these statistics. */
  async read(wanted: (key: string) => boolean): Promise<void> {
    for (const key of this.keys.keys()) {
      if (!key.startsWith(STATISTICS) || !wanted(key)) continue;
      const value = await this.statistics.get(key);
      if (value !== undefined) this.keys.set(key, value);
    }
  }

  /**
   * Keeps these statistics up to date from now on. It costs the daemon much less to tell what has changed than to be
   * asked for all of them each second.
   */
  async keep(wanted: (key: string) => boolean): Promise<void> {
    const added = [...this.keys.keys()].filter(
      (key) => key.startsWith(STATISTICS) && !this.kept.has(key) && wanted(key),
    );
    for (const key of added) {
      this.kept.add(key);
      this.listen(await this.statistics.track(key), ({ value }) => {
        if (value !== undefined) this.keys.set(key, value);
      });
    }
    // They may have changed before.
    if (added.length > 0) await this.read((key) => added.includes(key));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of [this.database, this.statistics, this.quorum]) await client.close();
  }

  /** Begins to follow the changes, and then reads the present state: so no change gets lost between. */
  private async follow(): Promise<void> {
    const { database, statistics } = this;
    for (const prefix of SETTINGS) this.take(await database.track(prefix, { prefix: true }));
    // For statistics, the daemon reports only the keys that appear and disappear.
    this.take(await statistics.track(STATISTICS, { prefix: true }));
    this.listen(await statistics.track(PULSE), () => this.counted.notify());
    for (const prefix of SETTINGS)
      for await (const { key, value } of database.iterate(prefix)) this.keys.set(key, value);
    for await (const { key, value } of statistics.iterate(STATISTICS)) this.keys.set(key, value);
    this.listen(this.quorum.watch(), (state) => {
      this.state = state;
      this.changed.notify();
    });
    while (this.state === undefined && this.loss === undefined) await this.changed.wait(TIMEOUT_MS);
  }

  private take(changes: Awaited<ReturnType<ConfdbClient['track']>>): void {
    this.listen(changes, ({ key, value }) => {
      if (value === undefined) this.keys.delete(key);
      else this.keys.set(key, value);
      if (!key.startsWith(STATISTICS) && !RESTLESS.test(key)) this.changed.notify();
    });
  }

  private listen<T>(events: AsyncIterable<T>, take: (event: T) => void): void {
    const run = async () => {
      for await (const event of events) take(event);
    };
    run().catch((error: unknown) => {
      this.loss ??= error as Error;
      this.wake();
    });
  }

  private wake(): void {
    this.changed.notify();
    this.counted.notify();
  }
}
