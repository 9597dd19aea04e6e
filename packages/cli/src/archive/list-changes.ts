import { isDeepStrictEqual } from 'node:util';
import { printable } from '@coterie/cli-kit';
import type { Change } from '@coterie/sdk/define';
import { rowsText } from '../data/progress.js';
import { toRowJson } from '../data/row-json.js';
import { startOf } from '../graphemes.js';
import { callText, type Selection, type TableNames } from './calls.js';

const SHOWN_ROWS = 5;
const SHOWN_CHARS = 300;

type Write = Change['writes'][number];

export interface Listing {
  readonly selection: Selection;
  readonly names: TableNames;
  /** The stored name of the only table to show. */
  readonly table?: string | undefined;
  readonly key?: unknown;
  readonly json: boolean;
  /** Called for each call that has changed such rows, and may belong to the selection. */
  readonly onDoubt: () => void;
}

/** Yields the text that `coterie changes` prints, in pieces. */
export async function* listChanges(
  changes: AsyncIterable<readonly Change[]>,
  { selection, names, table, key, json, onDoubt }: Listing,
): AsyncGenerator<string, void> {
  const isShown = (write: Write): boolean =>
    write.table !== undefined &&
    write.table === (table ?? write.table) &&
    (key === undefined || isDeepStrictEqual(write.key, key));
  for await (const batch of changes) {
    const lines = batch.flatMap((change) => {
      if (selection.mayInclude(change) && change.writes.some(isShown)) onDoubt();
      const rows = selection.includes(change) ? change.writes.filter(isShown) : [];
      if (rows.length === 0) return [];
      if (json) return rows.map((row) => jsonLine(change, row, names));
      // The history of one row is worth its full length.
      const shown = rows.slice(0, SHOWN_ROWS).map((row) => `  ${rowText(row, names, key !== undefined)}`);
      const more =
        rows.length > SHOWN_ROWS ? [`  and ${rows.length - SHOWN_ROWS} more, which --json lists`] : [];
      return [printable(`${callText(change)}: ${rowsText(rows.length)}`), ...shown, ...more];
    });
    if (lines.length > 0) yield `${lines.join('\n')}\n`;
  }
}

/** A row can be null, so a row that does not exist is a missing field. */
function jsonLine(
  { id, time, command, user, operator, uid, node }: Change,
  row: Write,
  names: TableNames,
): string {
  return toRowJson({
    id,
    time: new Date(time).toISOString(),
    command,
    user: user === '' ? null : user,
    operator: operator ?? null,
    uid: uid < 0 ? null : uid,
    node,
    table: names.declared(row.table!),
    key: row.key,
    ...(row.was !== undefined && { before: row.before }),
    ...(row.is !== undefined && { after: row.after }),
  });
}

export function rowName({ table, key }: Write, names: TableNames): string {
  return `${printable(names.declared(table!))} ${toRowJson(key)}`;
}

export function rowText(row: Write, names: TableNames, isWhole = false): string {
  const textOf = (value: unknown): string => {
    const text = value === undefined ? '(none)' : toRowJson(value);
    return isWhole || text.length <= SHOWN_CHARS ? text : `${startOf(text, SHOWN_CHARS)}…`;
  };
  return `${rowName(row, names)}: ${textOf(row.before)} -> ${textOf(row.after)}`;
}
