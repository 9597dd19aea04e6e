import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin, LoadCounts, LoadTrial, ValueType } from '@coterie/sdk/define';
import { LineError } from './json-values.js';
import type { NumberedRow } from './row-batches.js';
import { foreignFieldFaults, refusals } from './row-refusals.js';
import { SeenValues } from './seen-values.js';

/** So many transactions are underway, so that the node need not wait for the file or the disks. */
const WINDOW = 4;
/** Fewer rows at a time may pass these. An argument beyond the limits has a cause, and never reaches the node. */
const SIZE_LIMITS = ['COTERIE_E_CALL_TIME_LIMIT', 'COTERIE_E_CALL_TOO_LARGE'];
const OUT_OF_ROOM = ['COTERIE_E_CALL_FULL', 'COTERIE_E_CALL_MEMORY'];
/** About as many rows as one transaction can hold. */
const MAX_CONFLICTS = 2000;
const MAX_UNKNOWN_FIELDS = 20;
const COUNTED = ['added', 'replaced', 'unchanged', 'kept'] as const;

type RowError = CoterieError & { readonly at?: number; readonly unique?: unknown };

export interface ImportOptions {
  readonly replace: boolean;
  readonly dryRun: boolean;
  readonly keepUnknown?: boolean | undefined;
  /** The name of the file, for the node's log. */
  readonly source?: string | undefined;
  /** How the lines of an export name this table. Only these lines keep unknown fields without `keepUnknown`. */
  readonly exportedName?: string | undefined;
  /** Helps to explain why a row is refused. */
  readonly rowType?: ValueType | undefined;
  /** If set in a dry run, it receives the faults of each bad row, and the other rows are tried too. */
  readonly onBadRow?: ((...errors: LineError[]) => void) | undefined;
}

/** Writes rows to a table, or finds out what that would do. */
export class TableImport {
  /** What is done so far. */
  readonly counts: LoadCounts = { added: 0, replaced: 0, unchanged: 0, kept: 0 };
  /** The paths of some fields that the rows keep, although the table's schema does not know them. */
  readonly unknownFields = new Set<string>();
  /** In a dry run: by how much the data would grow. */
  growthBytes = 0;
  /** The node tries each batch alone, so a dry run compares the batches here. */
  private readonly uniqueValues = new SeenValues();
  /** The rows that need a unique value which another line of the file may give up. */
  private readonly conflicts: (NumberedRow & { readonly message: string })[] = [];
  /** In a dry run: the rows that would have given up a unique value before the last transaction. */
  private readonly releasing: NumberedRow[] = [];

  constructor(
    private readonly admin: EngineAdmin,
    private readonly table: string,
    private readonly options: ImportOptions,
  ) {}

  get rows(): number {
    const { added, replaced, unchanged, kept } = this.counts;
    return added + replaced + unchanged + kept;
  }

  /** @throws LineError for the first line at fault, once nothing is underway */
  async run(batches: AsyncIterable<readonly NumberedRow[]>, progressed: () => void): Promise<void> {
    const underway: Promise<void>[] = [];
    const errors: unknown[] = [];
    const note = (error: unknown): void => void errors.push(error);
    try {
      for await (const batch of batches) {
        if (errors.length > 0) break;
        underway.push(this.send(batch).then(progressed, note));
        if (underway.length >= (this.options.dryRun ? 1 : WINDOW)) await underway.shift();
      }
    } catch (error) {
      note(error);
    }
    await Promise.all(underway);
    const lineOf = (error: unknown): number => (error instanceof LineError ? error.line : 0);
    if (errors.length > 0) throw errors.sort((a, b) => lineOf(a) - lineOf(b))[0];
    if (this.conflicts.length > 0) await this.resolveConflicts();
  }

  /** Rows that exchange unique values have to change in one transaction. */
  private async resolveConflicts(): Promise<void> {
    const { admin, table, conflicts, releasing } = this;
    const options = { replace: true, keepUnknown: this.options.keepUnknown };
    conflicts.sort((a, b) => a.line - b.line);
    if (conflicts.length + releasing.length > MAX_CONFLICTS) throw this.tooManyConflicts();
    const rows = [...releasing, ...conflicts];
    try {
      if (!this.options.dryRun) return this.count(await this.write(rows));
      const counted = await admin.tryLoad(table, releasing, options);
      this.count(await this.attempt(rows));
      this.counts.replaced -= counted.replaced;
      this.growthBytes -= counted.growthBytes;
    } catch (error) {
      const { at, message } = error as RowError;
      if (at !== undefined) throw new LineError(rows[at]!.line, message);
      throw isTooLarge(error) ? this.tooManyConflicts() : error;
    }
  }

  private tooManyConflicts(): LineError {
    const { line, message } = this.conflicts[0]!;
    return new LineError(
      line,
      `${message}. Too many rows change unique values to try them in one transaction`,
    );
  }

  private count(counts: LoadCounts): void {
    for (const name of COUNTED) this.counts[name] += counts[name];
    for (const path of counts.unknownFields ?? [])
      if (this.unknownFields.size < MAX_UNKNOWN_FIELDS) this.unknownFields.add(path);
  }

  private async send(rows: readonly NumberedRow[]): Promise<void> {
    try {
      this.count(await (this.options.dryRun ? this.attempt(rows) : this.write(rows)));
    } catch (error) {
      const { at, unique, code, cause, message } = error as RowError;
      if (at !== undefined && unique !== undefined && this.options.replace) {
        if (this.conflicts.push({ ...rows[at]!, message }) > MAX_CONFLICTS) throw this.tooManyConflicts();
        return this.send(rows.toSpliced(at, 1));
      }
      if (at !== undefined) {
        this.refuse(refusals(rows[at]!, [message], this.options.rowType));
        await this.sendHalves(rows.slice(0, at));
        return this.sendHalves(rows.slice(at + 1));
      }
      if (OUT_OF_ROOM.includes(code))
        throw new CoterieError(code, `from line ${rows[0]!.line} on: ${message}`);
      if (!isTooLarge(error)) throw error;
      if (rows.length > 1) await this.sendHalves(rows);
      else
        this.refuse(refusals(rows[0]!, [cause instanceof RangeError ? cause.message : message], undefined));
    }
  }

  /** Halving also keeps a batch with many bad rows from being sent once for each of them. */
  private async sendHalves(rows: readonly NumberedRow[]): Promise<void> {
    for (const half of [rows.slice(0, rows.length >> 1), rows.slice(rows.length >> 1)])
      if (half.length > 0) await this.send(half);
  }

  private refuse(errors: readonly LineError[]): void {
    if (this.options.onBadRow === undefined) throw errors[0]!;
    this.options.onBadRow(...errors);
  }

  private async write(rows: readonly NumberedRow[]): Promise<LoadCounts> {
    const { replace, keepUnknown, source } = this.options;
    if (rows.some((row) => this.isForeign(row))) {
      const trial = await this.admin.tryLoad(this.table, rows, { replace });
      const [fault] = (await this.foreignFaults(rows, trial)).values();
      if (fault !== undefined) throw fault;
    }
    return this.admin.load(this.table, rows, { replace, keepUnknown, source });
  }

  /** Whether the node would let the row keep unknown fields, although it must not. */
  private isForeign({ shape, table }: NumberedRow): boolean {
    const { keepUnknown, exportedName } = this.options;
    return shape !== undefined && keepUnknown !== true && (table === undefined || table !== exportedName);
  }

  /** @param trial of all the rows */
  private async foreignFaults(
    rows: readonly NumberedRow[],
    trial: LoadTrial,
  ): Promise<Map<NumberedRow, LineError>> {
    const foreign = rows.filter((row) => this.isForeign(row));
    if (foreign.length === 0 || trial.unknownFields === undefined) return new Map();
    if (foreign.length === rows.length) return foreignFieldFaults(foreign, trial.unknownFields);
    // The table's own rows may be the ones that keep fields.
    const { unknownFields = [] } = await this.admin
      .tryLoad(this.table, foreign, { replace: this.options.replace, skipInvalid: true })
      .catch((error: RowError) => (error.at === undefined ? Promise.reject(error) : trial));
    return foreignFieldFaults(foreign, unknownFields);
  }

  private async attempt(rows: readonly NumberedRow[]): Promise<LoadCounts> {
    const { replace, keepUnknown, onBadRow, rowType } = this.options;
    const trial = await this.admin.tryLoad(this.table, rows, {
      replace,
      keepUnknown,
      skipInvalid: onBadRow !== undefined,
    });
    const foreignFaults = await this.foreignFaults(rows, trial);
    const messages = rows.map((): string[] => []);
    for (const [at, reason] of trial.invalid ?? []) messages[at]!.push(`the row is invalid: ${reason}`);
    this.growthBytes += trial.growthBytes;
    const releasing = new Set(trial.releasing);
    rows.forEach((row, at) => {
      const faults = refusals(row, messages[at]!, rowType);
      if (foreignFaults.has(row)) faults.push(foreignFaults.get(row)!);
      faults.push(...repeatedValues(this.uniqueValues, row.line, trial.uniqueValues[at]!));
      if (faults.length > 0) this.refuse(faults);
      else if (releasing.has(at) && this.releasing.length <= MAX_CONFLICTS) this.releasing.push(row);
    });
    return trial;
  }
}

/** Remembers the unique values of a line, and returns a fault for each one that an earlier line has too. */
export function repeatedValues(
  seen: SeenValues,
  line: number,
  values: LoadTrial['uniqueValues'][number],
): LineError[] {
  return values.flatMap(([fields, text]) => {
    const earlier = seen.add(`${fields}\n${text}`, line) ?? line;
    if (earlier === line) return [];
    return new LineError(line, `it has the same ${fields} as line ${earlier}, which must be unique`);
  });
}

/** Whether a transaction with fewer rows may succeed. */
export function isTooLarge(error: unknown): boolean {
  const { code, cause } = error as CoterieError;
  return error instanceof RangeError || cause instanceof RangeError || SIZE_LIMITS.includes(code);
}
