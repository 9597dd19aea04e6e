import { CsError, empty, f64 } from '@coterie/contract';
import { type Connection, type DaemonOptions, unless } from '@coterie/contract/client';
import { argumentOutOfRange, checkArgument, checkOptions } from '@coterie/contract/portable';
import { parseLeases, type ActionFailure, type Lease } from '../../storage/action-rows.js';
import type { ClockReport } from '../../wire/reports.js';
import { addressOf } from '../../definition/identify.js';
import type { Sizes } from '../../storage/quota.js';
import { ask } from './ask.js';
import type { EngineSchema } from '../../wire/repair-types.js';
import { decodeKey, encodePart } from '../../storage/keys.js';
import { Prefix, type Pair } from '../../storage/keyspace.js';
import { named, parseCatalog, validRowPrefix } from '../../definition/catalog.js';
import { storedRow } from '../../handlers/rows.js';
import { MAX_SCAN_PAIRS } from '../../storage/scan.js';
import { NEVER, timerOf } from '../../storage/timer-queue.js';
import { connectTo, use } from '../use.js';
import { readValue } from '../../wire/values.js';
import {
  DROP_ACTION,
  JsonResponse,
  RETRY_ACTION,
  RequestId,
  ScanPage,
  ScanRequest,
} from '../../wire/index.js';
import type { ActionBacklog, WorkSelection, WorkSlice } from '../../wire/reports.js';

const PAGE_OPTIONS = { after: 'string', limit: 'number' } as const;

/** The sizes of an engine's data on one node. */
export interface EngineOverview {
  readonly tables: readonly { readonly name: string; readonly rows: number }[];
  /** The number of bytes that count towards `maxBytes`. */
  readonly bytes: number;
  /** The effective size limit: `maxBytes`, or less if the smallest node does not have enough memory. */
  readonly limitBytes: number;
  /**
   * The size of the engine's internal records, in bytes:
   * - `keys`: the idempotency keys and their stored results
   * - `keyLimit`: the limit for `keys`
   * - `failures`: the errors of failed timers, cron jobs and actions
   * - `callers`: the data that the engine keeps for its clients
   */
  readonly bookkeeping: Readonly<Record<'keys' | 'keyLimit' | 'failures' | 'callers', number>>;
  /** The number of timers, cron jobs and actions whose last attempt has failed. */
  readonly failingActions: number;
  /** For each action, the jobs that were due when the node last counted them. */
  readonly backlog: readonly ActionBacklog[];
}

export interface PageRequest {
  /** The `next` cursor of the previous page. */
  readonly after?: string | undefined;
  /**
   * The maximum number of items on the page, up to 1,000. A page contains fewer items if they are large. Default: 50.
   */
  readonly limit?: number | undefined;
}

export interface InspectedPage<T> {
  readonly items: readonly T[];
  /** The cursor to pass as `after` to read the next page. Absent on the last page. */
  readonly next?: string;
}

/** A command or an action that is scheduled. */
export interface InspectedTimer {
  readonly timer: number;
  readonly name: string;
  readonly args: readonly unknown[];
  /**
   * The time at which the work is due. For a running action, this is the time at which its lease ends. For work that is
   * no longer retried, it is an invalid Date.
   */
  readonly due: Date;
  /** Whether the work waits for its time, a slot or a process, is running, or has failed for good. */
  readonly state: 'waiting' | 'running' | 'givenUp';
  /**
   * For how long the attempt has been running, in milliseconds. Absent during a change of the ring, and if the attempt
   * began before release 0.1.10.
   */
  readonly runningMs?: number;
}

/** A timer, a cron job or an action whose last attempt has failed. */
export interface FailingAction extends InspectedTimer {
  readonly attempts: number;
  /** When the first attempt failed. */
  readonly since: Date;
  /** The last attempt's error. */
  readonly error: string;
}

/**
 * A client with which an operator inspects an engine with tables. It shows the data that one node currently holds, even
 * if that node has no quorum. The node refuses users with read-only access.
 */
export class EngineInspector implements AsyncDisposable {
  private constructor(
    private readonly connection: Connection,
    private readonly command: (name: string, which: number | WorkSelection) => Promise<unknown>,
  ) {}

  /**
   * Connects to an engine, by default on the local daemon.
   * @throws CoterieError in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(
    engine: { readonly name: string; readonly service?: number },
    daemon: DaemonOptions = {},
  ): Promise<EngineInspector> {
    const { name, service } = addressOf(engine);
    return new EngineInspector(await connectTo(engine, daemon), async (command, which) => {
      await using client = use({ name, service, commands: [], queries: [], events: [], arity: {} }, daemon);
      return await client.call(command, which);
    });
  }

  /** Returns the sizes of the engine's data on this node. */
  async overview(): Promise<EngineOverview> {
    const count = async (key: string): Promise<number> => Number((await this.get(key)) ?? 0);
    const { tables } = parseCatalog(await this.get(Prefix.catalog));
    const declared = await this.tables();
    const sizes = await this.connection.call(RequestId.sizes, empty, undefined, JsonResponse);
    const nameOf = (name: string): string => declared.find(({ storedAs }) => storedAs === name)?.name ?? name;
    return {
      tables: await Promise.all(
        tables.map(async ({ name }) => ({ name: nameOf(name), rows: await count(Prefix.rowCount + name) })),
      ),
      ...(sizes as Sizes & Pick<EngineOverview, 'backlog'>),
      failingActions: await count(Prefix.failureCount),
    };
  }

  /**
   * Returns one page of a table's rows in key order. The rows are returned as they are stored, without being migrated.
   * @throws RangeError if the cursor belongs to another listing
   */
  async rows(table: string, page: PageRequest = {}): Promise<InspectedPage<{ key: unknown; row: unknown }>> {
    checkArgument('table', table, 'string');
    page = checkOptions(page, PAGE_OPTIONS, arguments.length > 2);
    const storedAs = (await this.tables()).findLast(({ name }) => name === table)?.storedAs ?? table;
    const { tables } = parseCatalog(await this.get(Prefix.catalog));
    const prefix = validRowPrefix(named(tables, storedAs) ?? { name: storedAs });
    return this.page(prefix, page, ([key, row]) => ({
      key: decodeKey(key.slice(prefix.length)),
      row: storedRow(row),
    }));
  }

  /** Returns the fields of each index of a table. */
  async indexes(table: string): Promise<readonly (readonly string[])[]> {
    checkArgument('table', table, 'string');
    return (await this.tables()).findLast(({ name }) => name === table)?.indexes ?? [];
  }

  /** Returns a page of the scheduled commands and actions, ordered by name and then by due time. */
  timers(page: PageRequest = {}): Promise<InspectedPage<InspectedTimer>> {
    return this.page(Prefix.timer, page, this.timerReader());
  }

  /** Returns a page of the timers, cron jobs and actions whose last attempt has failed, the oldest first. */
  failingActions(page: PageRequest = {}): Promise<InspectedPage<FailingAction>> {
    const inspected = this.timerReader();
    return this.page(Prefix.failure, page, async ([key, text]) => {
      const timer = decodeKey(key.slice(1)) as number;
      const { action: name, attempts, since, error } = JSON.parse(text) as ActionFailure;
      const pair = await this.timerPair(timer);
      // The work may have ended since the page was read.
      const scheduled = pair
        ? await inspected(pair)
        : { timer, name, args: [], due: new Date(), state: 'waiting' as const };
      return { ...scheduled, attempts, since: new Date(since), error };
    });
  }

  /** Retries a failed timer, cron job or action immediately. Returns false if no failed work has this timer number. */
  async retry(timer: number): Promise<boolean> {
    return (await this.command(RETRY_ACTION, timer)) as boolean;
  }

  /**
   * Deletes a job and aborts its running attempt. It can also delete a timer that has failed, or whose handler no
   * longer exists on any node. Returns false if no such job or timer has this number.
   */
  async drop(timer: number): Promise<boolean> {
    return (await this.command(DROP_ACTION, timer)) as boolean;
  }

  /**
   * Retries all failed work immediately, or only the failed work with the given name. Returns the number of timers that
   * were retried. See {@link retry}.
   */
  retryAll(name?: string): Promise<number> {
    return this.inSlices(RETRY_ACTION, { name });
  }

  /**
   * Deletes all failed work, or only the failed work with the given name. Work whose handler no longer exists on any
   * node is deleted only if you give its name. If you give a name and set `pending`, waiting and running work is
   * deleted too. Returns the number of timers that were deleted. See {@link drop}.
   */
  async dropAll(name?: string, options: { readonly pending?: boolean } = {}): Promise<number> {
    const { pending = false } = checkOptions(options, { pending: 'flag' }, arguments.length > 2);
    return this.inSlices(DROP_ACTION, { name, ...(pending && { pending }) });
  }

  /**
   * Returns the engine's time and the clocks of its nodes. This method also works for read-only users.
   */
  async clock(): Promise<ClockReport> {
    return (await this.connection.call(RequestId.clock, empty, undefined, JsonResponse)) as ClockReport;
  }

  /**
   * Resets the engine's time to match the clocks of its nodes. Timers keep their remaining durations.
   * @param byMs the value of `reset.byMs` in a report from {@link clock}
   * @returns false if the cluster has changed since that report. Read a new report to see whether the reset took
   * effect.
   */
  async resetClock(byMs: number): Promise<boolean> {
    byMs = checkArgument('byMs', byMs, 'number');
    const reset = this.connection.call(RequestId.resetClock, f64, byMs, empty).then(() => true);
    return unless(false, [CsError.BAD_OPERATION], reset);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.connection.close();
  }

  private async inSlices(command: string, selection: WorkSelection): Promise<number> {
    checkOptions(selection, { name: 'string', pending: 'flag' });
    let total = 0;
    for (let from: number | undefined = 0; from !== undefined;) {
      const slice = (await this.command(command, { ...selection, from })) as WorkSlice;
      total += slice.count;
      from = slice.next;
    }
    return total;
  }

  private async tables(): Promise<EngineSchema['tables']> {
    return (await ask<EngineSchema>(this.connection, { kind: 'schema' })).value.tables;
  }

  private async timerPair(timer: number, mayRetry = true): Promise<Pair | undefined> {
    const place = await this.get(Prefix.timerId + timer);
    const line = place && (await this.get(place));
    if (line) return [place!, line];
    // The timer moves if an attempt begins or ends between the two reads.
    return mayRetry ? this.timerPair(timer, false) : undefined;
  }

  /** Returns a function that describes the timers of one page. It reads the leases of each action only once. */
  private timerReader(): (pair: Pair) => Promise<InspectedTimer> {
    const leases = new Map<string, Lease[]>();
    let now: number | undefined;
    return async (pair) => {
      const { id: timer, command: name, due, line } = timerOf(pair);
      const work = { timer, name, args: (readValue(line) as unknown[]).slice(1), due: new Date(due) };
      if (!leases.has(name)) leases.set(name, parseLeases(await this.get(Prefix.leases + encodePart(name))));
      const lease = leases.get(name)!.find((each) => each.timer === timer);
      if (due === NEVER) return { ...work, state: 'givenUp' };
      if (lease === undefined) return { ...work, state: 'waiting' };
      const { mark, since } = lease;
      if (mark === 'waiting') return { ...work, due: new Date(since!), state: 'waiting' };
      // The node does not report its time during a change of the ring.
      now ??= (await unless(undefined, [CsError.TRY_AGAIN], this.clock()))?.now;
      if (since === undefined || now === undefined) return { ...work, state: 'running' };
      return { ...work, state: 'running', runningMs: Math.max(0, Math.round(now - since)) };
    };
  }

  private scan(prefix: string, after: string, limit: number): Promise<ScanPage> {
    return this.connection.call(RequestId.scan, ScanRequest, { prefix, after, limit }, ScanPage);
  }

  private async get(key: string): Promise<string | undefined> {
    const [pair] = (await this.scan(key, '', 1)).pairs;
    return pair?.[0] === key ? pair[1] : undefined;
  }

  private async page<T>(
    prefix: string,
    request: PageRequest,
    read: (pair: Pair) => T | Promise<T>,
  ): Promise<InspectedPage<T>> {
    const { after = '', limit } = checkOptions(request, PAGE_OPTIONS);
    const last = Buffer.from(after, 'base64url').toString();
    if (after !== '' && !last.startsWith(prefix))
      throw argumentOutOfRange('the cursor is not from this listing');
    const { pairs, hasMore } = await this.scan(prefix, last, Math.min(limit ?? 50, MAX_SCAN_PAIRS));
    const items: T[] = [];
    for (const pair of pairs) items.push(await read(pair));
    const next = hasMore ? pairs.at(-1)?.[0] : undefined;
    return next === undefined ? { items } : { items, next: Buffer.from(next).toString('base64url') };
  }
}
