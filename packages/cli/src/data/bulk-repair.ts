import { Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin, TableRow } from '@coterie/sdk/define';
import { confirmed } from '../confirmed.js';
import { usage } from '../engines/defined-engine.js';
import { startOf } from '../graphemes.js';
import { WHERE_FLAG, filterOf, wordConditions, type Filter } from './filters.js';
import { Progress, isUnanswered, rerunAdvice, rowsText } from './progress.js';
import { toRowJson } from './row-json.js';
import { SeenValues } from './seen-values.js';
import { isTooLarge } from './table-import.js';

/** A transaction of this size holds the ring for some milliseconds, unless the schema is slow. */
const BATCH_ROWS = 200;
const SHOWN_ROWS = 5;
const SHOWN_CHARS = 300;

export const BULK_FLAGS = {
  where: WHERE_FLAG,
  'dry-run': Flags.boolean({
    summary: 'With --where: check and count the rows without changing anything',
    dependsOn: ['where'],
  }),
  yes: Flags.boolean({
    char: 'y',
    summary: 'With --where: do not ask for confirmation',
    dependsOn: ['where'],
  }),
};

export const BULK_HELP =
  'With --where, the command shows how many rows match and some of them, and asks before it acts. Without a terminal, it needs --yes. It works in many transactions, and skips each row that no longer matches. If it fails or is interrupted, run it again.';

export interface BulkRepair {
  readonly table: string;
  readonly change: 'delete' | object;
  readonly flags: {
    readonly where?: string[] | undefined;
    readonly 'dry-run'?: boolean;
    readonly yes?: boolean;
  };
  readonly log: (line: string) => void;
  /** The line that says how to undo the repair. Undefined if the engine is not archived. */
  readonly undoHint?: string | undefined;
}

/** Deletes or changes the rows that match. */
export async function repairMatching(admin: EngineAdmin, repair: BulkRepair): Promise<void> {
  const { table, change, log, undoHint } = repair;
  const agreed = await agreedRows(admin, repair).catch((error: unknown) => {
    throw continued(
      error,
      isUnanswered(error) ? '. Nothing was changed: mend the cause, and run the command again' : '',
    );
  });
  if (agreed === undefined) return;
  const { keys, filter, batchRows } = agreed;
  let changed = 0;
  {
    using progress = new Progress();
    await inBatches(keys, batchRows, async (batch) => {
      changed += await admin.amend(table, batch, filter.conditions, change);
      progress.show(changed, changed / keys.length);
    }).catch((error: unknown) => {
      if (undoHint !== undefined && (changed > 0 || isUnanswered(error))) log(undoHint);
      throw continued(error, rerunAdvice(error, changed, change === 'delete' ? 'deleted' : 'changed'));
    });
  }
  const skipped = keys.length - changed;
  const [done, reason] =
    change === 'delete'
      ? ['Deleted', 'no longer matched']
      : ['Changed', 'had these values already or no longer matched'];
  log(`${done} ${rowsText(changed)}.${skipped > 0 ? ` Skipped ${skipped} that ${reason}.` : ''}`);
  if (undoHint !== undefined && changed > 0) log(undoHint);
}

function continued(error: unknown, rest: string): unknown {
  return error instanceof CoterieError && rest !== ''
    ? new CoterieError(error.code, error.message + rest)
    : error;
}

/** Finds, shows and checks the rows, and changes nothing. Returns undefined if the repair is not to go on. */
async function agreedRows(
  admin: EngineAdmin,
  { table, change, flags, log, undoHint }: BulkRepair,
): Promise<{ keys: unknown[]; filter: Filter; batchRows: number } | undefined> {
  const filter = await filterOf(admin, table, wordConditions(flags.where!));
  const { keys, shown } = await matchingRows(admin, table, filter);
  if (keys.length === 0) {
    log(printable(filter.doubt ?? `No row of ${table} has ${filter.text}.`));
    return undefined;
  }
  log(printable(`Found ${rowsText(keys.length)} of ${table} with ${filter.text}:`));
  for (const { key, row } of shown) log(`  ${shortened(`${toRowJson(key)}  ${toRowJson(row)}`)}`);
  if (keys.length > shown.length) log(`  and ${keys.length - shown.length} more`);
  const { count, batchRows } =
    change === 'delete'
      ? { count: keys.length, batchRows: BATCH_ROWS }
      : await checkMerge(admin, table, keys, filter, change);
  const verb = change === 'delete' ? 'delete' : 'change';
  if (flags['dry-run'] === true) {
    log(`Would ${verb} ${rowsText(count)}.`);
    return undefined;
  }
  if (flags.yes !== true) {
    // A pipe into a pager must not count as consent.
    if (!process.stdin.isTTY || !process.stdout.isTTY)
      throw usage(
        `nothing was changed, because there is no terminal to ask on. Add --yes to ${verb} ${rowsText(count)}`,
      );
    log(`This will ${verb} ${rowsText(count)}${undoHint === undefined ? ', for good' : ''}.`);
    if (!(await confirmed())) return void log('Nothing was changed.');
  }
  return { keys, filter, batchRows };
}

/** Only these rows are changed later, so a repair never touches more rows than the operator has agreed to. */
async function matchingRows(
  admin: EngineAdmin,
  table: string,
  { conditions, isEmpty }: Filter,
): Promise<{ keys: unknown[]; shown: TableRow[] }> {
  const keys = new Map<string, unknown>();
  const shown: TableRow[] = [];
  for (let after: string | undefined, isDone = isEmpty; !isDone; isDone = after === undefined) {
    const { items, next } = await admin.find(table, conditions, { after, limit: 1000 });
    // A row can appear twice if it moves in an index during the search.
    for (const { key } of items) keys.set(toRowJson(key), key);
    shown.push(...items.slice(0, SHOWN_ROWS - shown.length));
    after = next;
  }
  return { keys: [...keys.values()], shown };
}

/** Tries all rows before the first is written, and returns how many would change, and how many fit into one transaction. */
async function checkMerge(
  admin: EngineAdmin,
  table: string,
  keys: readonly unknown[],
  { conditions }: Filter,
  fields: object,
): Promise<{ count: number; batchRows: number }> {
  const seen = new SeenValues();
  let count = 0;
  const batchRows = await inBatches(keys, BATCH_ROWS, async (batch) => {
    const { replaced, uniqueValues } = await admin.tryAmend(table, batch, conditions, fields);
    count += replaced;
    for (const [names, values] of uniqueValues.flat())
      if (seen.add(`${names}\n${values}`, 1) !== undefined)
        throw usage(`several rows would have the same ${names}, which must be unique`);
  });
  return { count, batchRows };
}

/** Halves a batch that is too large or takes too long, and returns the last size. */
async function inBatches(
  keys: readonly unknown[],
  size: number,
  work: (batch: readonly unknown[]) => Promise<void>,
): Promise<number> {
  for (let at = 0; at < keys.length;)
    try {
      await work(keys.slice(at, at + size));
      at += size;
    } catch (error) {
      if (size === 1 || !isTooLarge(error)) throw error;
      size >>= 1;
    }
  return size;
}

function shortened(text: string): string {
  return text.length > SHOWN_CHARS ? `${startOf(text, SHOWN_CHARS)}…` : text;
}
