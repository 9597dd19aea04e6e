/* Turns the node's reasons for refusing a row into the faults of its line. */
import type { ValueType } from '@coterie/sdk/define';
import { startOf } from '../graphemes.js';
import { LineError } from './json-values.js';
import { renamingAdvice } from './row-advice.js';
import type { NumberedRow } from './row-batches.js';

const UNKNOWN = 'is unknown to the schema';
const KEEP_ADVICE = 'Rename or remove the field, or add --keep-unknown to store it';

/** Returns all faults of a row, with advice. It leaves out the messages about fields whose fault is known already. */
export function refusals(
  numbered: NumberedRow,
  messages: readonly string[],
  rowType: ValueType | undefined,
): LineError[] {
  const { line, row, shape, faults = [] } = numbered;
  const news = newMessages(numbered, messages);
  // A row with a shape may have yet to be migrated, so its fields cannot be compared with the schema's.
  const renaming = shape === undefined && news.length > 0 ? renamingAdvice(row, rowType) : undefined;
  const namesUnknown = news.some((message) => message.endsWith(UNKNOWN));
  const withAdvice = (message: string, at: number): LineError => {
    const isFirstChoice = at === 0 && !namesUnknown;
    const advice = message.endsWith(UNKNOWN)
      ? (renaming ?? KEEP_ADVICE)
      : isFirstChoice
        ? renaming
        : undefined;
    return new LineError(line, advice === undefined ? message : `${message}. ${advice}`);
  };
  return [...faults, ...news.map(withAdvice)];
}

/** A field that could not be converted is sent as its text, which the node would refuse a second time. */
export function newMessages({ faults = [] }: NumberedRow, messages: readonly string[]): string[] {
  const plain = (text: string): string =>
    text
      .replaceAll(/\/\d+(?=[/ ])/g, '')
      .replaceAll('.', '/')
      .toLowerCase();
  const known = faults.flatMap(({ field }) => (field === undefined ? [] : `: /${plain(field)} `));
  return messages.filter((message) => !known.some((start) => plain(message).includes(start)));
}

/**
 * The node lets every exported row keep the fields that the schema does not know. That is right only for the table's own
 * rows: the secrets of another table would otherwise reach the readers of this one.
 * @param foreign the rows that do not come from an export of this table
 * @param paths the unknown fields that the node would keep in these rows
 * @returns a fault for each row that has one of these fields
 */
export function foreignFieldFaults(
  foreign: readonly NumberedRow[],
  paths: readonly string[],
): Map<NumberedRow, LineError> {
  const faults = new Map<NumberedRow, LineError>();
  const add = (row: NumberedRow, own: readonly string[]): void => {
    const origin =
      row.table === undefined
        ? 'an export that does not name its table'
        : `the table ${startOf(row.table, 100)}`;
    const message = `it comes from ${origin}, and has fields that the schema does not know: ${own.join(', ')}. Remove them, or add --keep-unknown to store them`;
    faults.set(row, new LineError(row.line, message));
  };
  for (const row of foreign) {
    const own = paths.filter((path) => hasPath(row.row, path.split('/').slice(1)));
    if (own.length > 0) add(row, own);
  }
  // A migration may have moved the fields.
  if (faults.size === 0 && paths.length > 0) add(foreign[0]!, paths);
  return faults;
}

/** @param steps as in a JSON Pointer, with `*` for any item */
function hasPath(value: unknown, [step, ...rest]: readonly string[]): boolean {
  if (step === undefined || typeof value !== 'object' || value === null) return step === undefined;
  const name = step.replaceAll('~1', '/').replaceAll('~0', '~');
  return Object.entries(value).some(([own, part]) => (step === '*' || own === name) && hasPath(part, rest));
}
