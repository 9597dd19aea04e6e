import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';
import { keyOf, orderOf } from '../../handlers/index-view.js';
import { cursorOver, restOf, rowOrderOf, type Order } from '../../handlers/key-range.js';
import type { OpenTable } from '../../handlers/open-table.js';
import { readRow } from '../../handlers/fitting.js';
import { storedRow } from '../../handlers/rows.js';
import type { Transaction } from '../../handlers/transaction.js';
import type { Pair } from '../../storage/keyspace.js';
import type { Inspection } from '../../wire/index.js';
import type { DeclaredIndex, TableSchema } from '../../definition/table-schema.js';
import type { KeyBounds } from '../../definition/table.js';
import { InvalidCallError } from '../../wire/limit-error.js';
import { valueAt } from '../../definition/index-values.js';
import { orderedTypeOf, type Condition, type Where } from '../../wire/conditions.js';

const MAX_CONDITIONS = 32;
const OPERATORS = ['=', '!=', '<', '<=', '>', '>='];
const SLICE_ROWS = 500;
const SLICE_BYTES = 256 * 1024;
export const MAX_REASON_CHARS = 300;

type Page = Pick<Inspection & { kind: 'find' }, 'after' | 'limit'>;
type KeyPage = { keys: string[]; next: string | null };

/**
 * Returns the encoded keys of the next matching rows. The ring waits meanwhile, so a call covers only a slice of the
 * table, in which no row may match.
 * @param hasTime once it returns false, the slice ends. A migration or a rule of the schema may be slow on each row.
 * @throws InvalidCallError
 */
export function search(
  transaction: Transaction,
  table: OpenTable,
  { where, ...page }: Pick<Inspection & { kind: 'find' }, 'where' | 'after' | 'limit'>,
  hasTime = () => true,
): KeyPage {
  const { schema } = table;
  const matches = matcherOf(schema, where);
  return slice(transaction, table, planOf(schema.indexes, conditionsOf(where)), page, hasTime, (_, stored) =>
    matches(stored),
  );
}

/** Returns a function that tests a stored row. @throws InvalidCallError */
export function matcherOf(schema: TableSchema, where: Where): (stored: string) => boolean {
  const conditions = conditionsOf(where);
  return (stored) => {
    const row = attempt(() => readRow(schema, stored)) ?? storedRow(stored);
    return conditions.every((condition) => holds(row, condition));
  };
}

/** Like {@link search}, for the rows that do not fit the schema of this node's code. It checks each row anew. */
export function searchUnfit(
  transaction: Transaction,
  table: OpenTable,
  page: Page,
  hasTime = () => true,
): KeyPage & { reasons: string[] } {
  const reasons: string[] = [];
  const found = slice(transaction, table, undefined, page, hasTime, (key, stored) => {
    const fault = table.faultOf(key, stored);
    return fault !== undefined && reasons.push(fault.slice(0, MAX_REASON_CHARS)) > 0;
  });
  return { ...found, reasons };
}

function slice(
  transaction: Transaction,
  table: OpenTable,
  plan: ReturnType<typeof planOf>,
  { after = '', limit = SLICE_ROWS }: Page,
  hasTime: () => boolean,
  matches: (key: string, stored: string) => boolean,
): KeyPage {
  if (!Number.isInteger(limit) || limit < 1)
    throw new InvalidCallError('the limit of a page is a whole number from 1');
  const begin = (order: Order, bounds?: KeyBounds<unknown>, index?: DeclaredIndex) => {
    const { interval, cursorAt } = restOf(transaction, order, { ...bounds, after });
    const cursor = cursorOver(order, interval);
    return { start: order.space.length, index, cursor, cursorAt, first: cursor.next() };
  };
  const order = plan && attempt(() => orderOf(transaction, table, plan.index));
  const indexed = order && attempt(() => begin(order, plan.bounds, plan.index));
  // A scan also takes the place of an index that is incomplete, or that refuses a bound.
  if (indexed === undefined) transaction.blocked = undefined;
  const { start, index, cursor, cursorAt, first } = indexed ?? begin(rowOrderOf(table));
  const keys: string[] = [];
  let [rows, bytes, last] = [0, 0, ''];
  for (let pair: Pair | undefined = first; pair !== undefined; pair = cursor.next()) {
    const position = pair[0].slice(start);
    const key = index === undefined ? position : keyOf(position, index);
    const stored = index === undefined ? pair[1] : table.stored(key)!;
    bytes += Buffer.byteLength(key) + Buffer.byteLength(stored);
    const isFull = keys.length === limit || rows === SLICE_ROWS || bytes > SLICE_BYTES;
    // Encrypting a cursor costs as much as reading many rows, so a slice makes only one.
    if (rows++ > 0 && (isFull || !hasTime())) return { keys, next: cursorAt(last) };
    if (matches(key, stored)) keys.push(key);
    last = position;
  }
  return { keys, next: null };
}

function conditionsOf(where: Where): readonly Condition[] {
  const conditions: readonly Condition[] = Array.isArray(where)
    ? where
    : Object.entries(where).map(([field, value]) => [field, '=', value]);
  if (conditions.length === 0 || conditions.length > MAX_CONDITIONS)
    throw new InvalidCallError(`a search has from 1 to ${MAX_CONDITIONS} conditions`);
  for (const condition of conditions) {
    if (!Array.isArray(condition) || typeof condition[0] !== 'string' || !OPERATORS.includes(condition[1]))
      throw new InvalidCallError(
        `a condition is a list of a field, one of ${OPERATORS.join(' ')} and a value`,
      );
    const [field, operator, value] = condition as Condition;
    if (/[<>]/.test(operator) && orderedTypeOf(value) === undefined)
      throw new InvalidCallError(
        `${field} can be compared only with a string, a number, a boolean or a Date`,
      );
  }
  return conditions;
}

/** A missing field equals null. `<` and `>` hold only between values of one type. */
function holds(row: unknown, [field, operator, value]: Condition): boolean {
  const own = valueAt(row, field) ?? null;
  const type = orderedTypeOf(value);
  const isComparable = type !== undefined && type === orderedTypeOf(own);
  const [a, b] = [own, value] as [number, number];
  if (operator === '=' || operator === '!=')
    return (isComparable ? a <= b && a >= b : isDeepStrictEqual(own, value ?? null)) === (operator === '=');
  if (!isComparable) return false;
  return operator === '<' ? a < b : operator === '<=' ? a <= b : operator === '>' ? a > b : a >= b;
}

/**
 * Returns the index that narrows the search most, with bounds that include all matching rows. An index fits only if
 * the conditions exclude a null in each field for which the index omits such rows.
 */
function planOf(
  indexes: readonly DeclaredIndex[],
  conditions: readonly Condition[],
): { readonly index: DeclaredIndex; readonly bounds: KeyBounds<unknown> } | undefined {
  const ordered = conditions.filter(([, operator, value]) => operator !== '!=' && orderedTypeOf(value));
  const valueOf = (field: string | undefined, sign: string): unknown[] =>
    ordered
      .flatMap(([name, operator, value]) => (name === field && operator[0] === sign ? [value] : []))
      .slice(0, 1);
  const plans = indexes
    .filter(({ fields, nulls }) =>
      fields
        .slice(0, nulls === 'first' ? 1 : undefined)
        .every((field) => ordered.some(([name]) => name === field)),
    )
    .map((index) => {
      const { fields } = index;
      const equal: unknown[] = [];
      while (valueOf(fields[equal.length], '=').length > 0) equal.push(...valueOf(fields[equal.length], '='));
      const boundOf = (sign: string): unknown => {
        const parts = [...equal, ...valueOf(fields[equal.length], sign)];
        return fields.length > 1 && parts.length > 0 ? parts : parts[0];
      };
      return { index, bounds: { gte: boundOf('>'), lte: boundOf('<') }, rank: equal.length };
    });
  return plans.sort((a, b) => b.rank - a.rank)[0];
}
