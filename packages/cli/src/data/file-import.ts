/* Reads a file, checks its rows against the table, and imports or merges them. */
import { printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin, LoadCounts, ValueType } from '@coterie/sdk/define';
import { BadRows } from './bad-rows.js';
import type { CellMeanings } from './cell-meanings.js';
import { Conversion } from './conversion.js';
import type { Input } from './files.js';
import { CopyError, LineError } from './json-values.js';
import type { KindCheck } from './kind-check.js';
import { MergeCheck } from './merge-check.js';
import { Progress, rerunAdvice, rowsText } from './progress.js';
import { rowBatches, type NumberedRow } from './row-batches.js';
import { StoredKinds } from './stored-kinds.js';
import { TableImport } from './table-import.js';
import { TableMerge, type MergeCounts } from './table-merge.js';
import { describedTable, exportedName } from './table-names.js';

export interface FileImportOptions {
  readonly engine: string;
  readonly table: string;
  readonly input: Input;
  readonly kinds: KindCheck;
  readonly namedTypes: ReadonlyMap<string, string>;
  readonly meanings: CellMeanings;
  readonly warn: (message: string) => void;
  readonly flags: {
    readonly key?: readonly string[] | undefined;
    readonly 'any-key'?: boolean;
    readonly 'cut-times'?: boolean;
    readonly 'keep-unknown'?: boolean;
    readonly 'dry-run'?: boolean;
    readonly replace?: boolean;
    readonly merge?: boolean;
  };
}

export interface ImportResult {
  readonly counts: LoadCounts | MergeCounts;
  /** In a dry run: by how much the data would grow. */
  readonly growthBytes: number;
}

/** @throws CoterieError COTERIE_E_IMPORT for the first bad row, or in a dry run for all of them */
export async function importFile(admin: EngineAdmin, options: FileImportOptions): Promise<ImportResult> {
  const { engine, table, input, flags } = options;
  const { 'dry-run': dryRun = false, 'keep-unknown': keepUnknown, replace = false } = flags;
  const rowType = await admin.rowType(table);
  const { storedAs = table, key: declaredKey } = (await describedTable(admin, table)) ?? {};
  const badRows = new BadRows();
  const onBadRow = dryRun ? (...errors: LineError[]) => badRows.add(...errors) : undefined;
  const shared = { dryRun, onBadRow, source: input.name };
  const job =
    flags.merge === true
      ? new TableMerge(admin, table, shared)
      : new TableImport(admin, table, {
          ...shared,
          replace,
          keepUnknown,
          rowType,
          exportedName: exportedName(engine, storedAs),
        });
  using progress = new Progress();
  try {
    await job.run(checkedBatches(admin, options, rowType, declaredKey, badRows), () =>
      progress.show(job.rows + badRows.count, input.share()),
    );
  } catch (error) {
    throw explained(error, options, badRows, job.counts.added + job.counts.replaced);
  }
  if (badRows.count > 0)
    throw importError([
      ...badRows.report(input.name),
      `In all, ${rowsText(badRows.count)} failed the check.`,
    ]);
  const unknownFields = job instanceof TableImport ? [...job.unknownFields] : [];
  const counts = { ...job.counts, ...(unknownFields.length > 0 && { unknownFields }) };
  return { counts, growthBytes: job.growthBytes };
}

/** Yields the converted rows. Outside a dry run, a key or a field of an unusual type ends the import before its batch. */
async function* checkedBatches(
  admin: EngineAdmin,
  { table, input, kinds, namedTypes, meanings, flags, warn }: FileImportOptions,
  rowType: ValueType,
  declaredKey: readonly string[] | undefined,
  badRows: BadRows,
): AsyncGenerator<NumberedRow[], void> {
  const isDryRun = flags['dry-run'] === true;
  const conversion = new Conversion(rowType, namedTypes, { meanings, cutsTimes: flags['cut-times'], warn });
  const stored = new StoredKinds(kinds.samples, rowType, namedTypes);
  const merge = flags.merge === true ? new MergeCheck(rowType, namedTypes, conversion.origins) : undefined;
  const keyFields = flags.key?.map((name) => conversion.pathOf(name).join('.')) ?? [];
  const hasOwnKey = merge !== undefined && keyFields.join() !== declaredKey?.join();
  const foreign = hasOwnKey ? kinds.foreignKeyField(keyFields) : undefined;
  if (foreign !== undefined)
    throw importError([
      `the field "${foreign}" is not the key of ${table}, or not that part of it, and --merge finds rows only by their keys. Give each line its row's key, as in the column _key of "coterie sql"`,
    ]);
  const warnAt = (line: number, message: string): void => warn(`${input.name}, line ${line}: ${message}`);
  const checked = (row: NumberedRow, mergeFaults: readonly LineError[] = []): NumberedRow => {
    const { line, key, faults: known = [] } = row;
    const anyKey = flags['any-key'] === true;
    const isNew = ({ field = '' }: LineError): boolean =>
      !known.some((fault) => fault.field === field) && !(anyKey && flags.key?.includes(field) === true);
    const faults = [...known, ...stored.faultsOf(row).filter(isNew)];
    faults.push(...mergeFaults.filter(({ field }) => !faults.some((fault) => fault.field === field)));
    const keyFault = anyKey ? undefined : kinds.keyFault(key, hasOwnKey && keyFields.length > 0);
    const hint = flags.key === undefined ? '' : '. --type converts the field with the key';
    if (keyFault !== undefined) faults.unshift(new LineError(line, keyFault + hint));
    if (faults.length > 0 && !isDryRun) throw faults[0]!;
    if (faults.length > 0) return { ...row, faults };
    const warnings = flags.merge === true ? kinds.fieldWarnings(row.row as object) : kinds.warnings(row);
    for (const message of warnings) warnAt(line, message);
    return row;
  };
  const onCsv = (): void => {
    if (rowType.types === undefined && namedTypes.size === 0)
      warn(
        `no schema of ${table} names the types of its fields, so they all stay text. --type converts a field`,
      );
  };
  for await (const batch of rowBatches(input.chunks, {
    keyFields: flags.key,
    declaredKey,
    conversion,
    isMerge: flags.merge,
    warn: warnAt,
    onCsv,
    onBadRow: isDryRun ? (...errors) => badRows.add(...errors) : undefined,
  })) {
    await stored.search(admin, table, batch);
    const mergeFaults = await merge?.run(admin, table, batch);
    yield batch.map((row) => checked(row, mergeFaults?.get(row)));
  }
  if (badRows.count === 0)
    for (const name of conversion.unusedNames)
      warn(`--type had no effect on ${name}: no row has that field, except perhaps rows with a "shape"`);
}

/** Adds the place of the fault, and what has happened so far. */
function explained(
  error: unknown,
  { input, flags }: FileImportOptions,
  badRows: BadRows,
  written: number,
): unknown {
  if (error instanceof LineError && badRows.count > 0)
    return importError([
      ...badRows.report(input.name),
      `The check has ended at line ${error.line}: ${error.message}`,
    ]);
  const advice = flags['dry-run'] === true ? '' : rerunAdvice(error, written, 'written');
  const needsReplace = advice !== '' && error instanceof CopyError && flags.merge !== true;
  const rest = needsReplace ? `${advice} with --replace` : advice;
  if (error instanceof LineError)
    return importError([`${input.name}, line ${error.line}: ${error.message}${rest}`]);
  return error instanceof CoterieError ? new CoterieError(error.code, error.message + rest) : error;
}

function importError(lines: readonly string[]): CoterieError {
  return new CoterieError('COTERIE_E_IMPORT', lines.map(printable).join('\n'));
}
