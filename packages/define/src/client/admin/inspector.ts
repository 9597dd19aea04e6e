import { CsError, empty, f64 } from '@coterie/contract';
import {
  checkDaemonOptions,
  connect,
  type Connection,
  type DaemonOptions,
  unless,
} from '@coterie/contract/client';
import { argumentOutOfRange, checkArgument, checkOptions } from '@coterie/contract/portable';
import type { ActionFailure } from '../../storage/action-rows.js';
import type { ClockReport } from '../../wire/reports.js';
import { addressOf } from '../../definition/identify.js';
import type { Sizes } from '../../storage/quota.js';
import { ask } from './ask.js';
import type { EngineSchema } from '../../wire/repair-types.js';
import { decodeKey } from '../../storage/keys.js';
import { Prefix, type Pair } from '../../storage/keyspace.js';
import { named, parseCatalog, validRowPrefix } from '../../definition/catalog.js';
import { storedRow } from '../../handlers/rows.js';
import { MAX_SCAN_PAIRS } from '../../storage/scan.js';
import { timerOf } from '../../storage/timer-queue.js';
import { use } from '../use.js';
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

/** The sizes of an engine's data on one node. */
export interface EngineOverview {
  readonly tables: readonly { readonly name: string; readonly rows: number }[];
  /** The bytes that count against `maxBytes`. */
  readonly bytes: number;
  /**
   * `maxBytes`, or less if the smallest node lacks the memory. Absent, like `bookkeeping`, on a node of an
   * earlier release.
   */
  readonly limitBytes?: number;
  /**
   * The bytes of idempotency keys with their answers, the limit for these, the bytes of the errors of failed
   * work, and the bytes kept for clients.
   */
  readonly bookkeeping?: Readonly<Record<'keys' | 'keyLimit' | 'failures' | 'callers', number>>;
  /** The number of timers, cron jobs and actions whose last attempt has failed. */
  readonly failingActions: number;
  /** For each action, the jobs that were due at the node's last count. Absent on a node of an earlier release. */
  readonly backlog?: readonly ActionBacklog[];
}

export interface PageRequest {
  /** The `next` cursor of the previous page. */
  readonly after?: string | undefined;
  /** The maximum number of items on the page: up to 1,000, by default 50. A page of large items has fewer. */
  readonly limit?: number | undefined;
}

export interface InspectedPage<T> {
  readonly items: readonly T[];
  /** The cursor to pass as `after`. Absent on the last page. */
  readonly next?: string;
}

/** A command or an action that is scheduled. */
export interface InspectedTimer {
  readonly timer: number;
  readonly name: string;
  readonly args: readonly unknown[];
  /**
   * When the work is due. For a running action, the end of its lease. An invalid Date for work that is no
   * longer retried.
   */
  readonly due: Date;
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
 * Shows an operator the data of an engine with tables, as one node has it now, even without quorum. Read-only
 * users are refused.
 */
export class EngineInspector implements AsyncDisposable {
  private constructor(
    private readonly connection: Connection,
    private readonly command: (name: string, which: number | WorkSelection) => Promise<unknown>,
  ) {}

  /**
   * Connects to an engine, by default on the local daemon.
   * @throws CoterieError like the SDK's `connect`
   */
  static async connect(
    engine: { readonly name: string; readonly service?: number },
    daemon: DaemonOptions = {},
  ): Promise<EngineInspector> {
    const { name, service } = addressOf(engine);
    return new EngineInspector(
      await connect({ ...checkDaemonOptions(daemon), service, requests: RequestId }),
      async (command, which) => {
        await using client = use({ name, service, commands: [], queries: [], events: [], arity: {} }, daemon);
        return await client.call(command, which);
      },
    );
  }

  async overview(): Promise<EngineOverview> {
    const count = async (key: string): Promise<number> => Number((await this.get(key)) ?? 0);
    const { tables } = parseCatalog(await this.get(Prefix.catalog));
    const declared = await this.tables();
    const nameOf = (name: string): string => declared.find(({ storedAs }) => storedAs === name)?.name ?? name;
    return {
      tables: await Promise.all(
        tables.map(async ({ name }) => ({ name: nameOf(name), rows: await count(Prefix.rowCount + name) })),
      ),
      ...((await this.sizes()) ?? { bytes: await count(Prefix.usedBytes) }),
      failingActions: await count(Prefix.failureCount),
    };
  }

  /**
   * Returns a page of a table's rows, in key order and in the shapes in which they are stored.
   * @throws RangeError if the cursor is from another listing
   */
  async rows(table: string, page: PageRequest = {}): Promise<InspectedPage<{ key: unknown; row: unknown }>> {
    checkArgument('table', table, 'string');
    page = checkOptions(page, {}, arguments.length > 2);
    const storedAs = (await this.tables()).findLast(({ name }) => name === table)?.storedAs ?? table;
    const { tables } = parseCatalog(await this.get(Prefix.catalog));
    const prefix = validRowPrefix(named(tables, storedAs) ?? { name: storedAs });
    return this.page(prefix, page, ([key, row]) => ({
      key: decodeKey(key.slice(prefix.length)),
      row: storedRow(row),
    }));
  }

  /** Returns the fields of each index of a table. The list is empty on a node of an earlier release. */
  async indexes(table: string): Promise<readonly (readonly string[])[]> {
    checkArgument('table', table, 'string');
    return (await this.tables()).findLast(({ name }) => name === table)?.indexes ?? [];
  }

  /** Returns a page of the scheduled commands and actions, ordered by name and then by due time. */
  timers(page: PageRequest = {}): Promise<InspectedPage<InspectedTimer>> {
    return this.page(Prefix.timer, page, inspected);
  }

  /** Returns a page of the timers, cron jobs and actions whose last attempt has failed, the oldest first. */
  failingActions(page: PageRequest = {}): Promise<InspectedPage<FailingAction>> {
    return this.page(Prefix.failure, page, async ([key, text]) => {
      const timer = decodeKey(key.slice(1)) as number;
      const { action: name, attempts, since, error } = JSON.parse(text) as ActionFailure;
      const place = await this.get(Prefix.timerId + timer);
      const line = place && (await this.get(place));
      // The next attempt may begin between the two reads.
      const scheduled = line ? inspected([place!, line]) : { timer, name, args: [], due: new Date() };
      return { ...scheduled, attempts, since: new Date(since), error };
    });
  }

  /** Retries failed work now. Returns false if no failed work has this number. */
  async retry(timer: number): Promise<boolean> {
    return (await this.command(RETRY_ACTION, timer)) as boolean;
  }

  /**
   * Deletes a job and aborts its running attempt, or deletes a timer that has failed or for which no member has code.
   * Returns false if no such work has this number.
   */
  async drop(timer: number): Promise<boolean> {
    return (await this.command(DROP_ACTION, timer)) as boolean;
  }

  /** Like {@link retry}, for all failed work or for that with this name. Returns the number of timers retried. */
  retryAll(name?: string): Promise<number> {
    return this.inSlices(RETRY_ACTION, { name });
  }

  /**
   * Like {@link drop}, for all failed work or for that with this name. Work for which no member has code is
   * deleted only by name. With a name and `pending`, it also deletes the work that is waiting or running. Returns the
   * number of timers deleted.
   */
  dropAll(name?: string, { pending = false }: { readonly pending?: boolean } = {}): Promise<number> {
    return this.inSlices(DROP_ACTION, { name, ...(pending && { pending }) });
  }

  /**
   * Returns the engine's time and the clocks of its nodes. This method also works for an engine with `state`,
   * and for read-only users.
   */
  async clock(): Promise<ClockReport> {
    return (await this.connection.call(RequestId.clock, empty, undefined, JsonResponse)) as ClockReport;
  }

  /**
   * Sets the engine's time to the clocks of its nodes. Timers keep their remaining durations.
   * @param byMs `reset.byMs` of a report
   * @returns false if the cluster has changed since that report: read a new one, which shows whether the reset took
   * effect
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

  /** Returns undefined if the node runs an earlier release. */
  private async sizes(): Promise<Sizes | undefined> {
    const sizes = this.connection.call(RequestId.sizes, empty, undefined, JsonResponse) as Promise<Sizes>;
    return unless(undefined, [CsError.INVALID_PARAM], sizes);
  }

  /** Returns no tables on a node of an earlier release, where each table is stored under its name. */
  private async tables(): Promise<EngineSchema['tables']> {
    const tables = ask<EngineSchema>(this.connection, { kind: 'schema' }).then(({ value }) => value.tables);
    return unless([], [CsError.INVALID_PARAM], tables);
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
    const { after = '', limit } = checkOptions(request, { after: 'string', limit: 'number' });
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

function inspected(pair: Pair): InspectedTimer {
  const { id, command, due, line } = timerOf(pair);
  return { timer: id, name: command, args: (readValue(line) as unknown[]).slice(1), due: new Date(due) };
}
