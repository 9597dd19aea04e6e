/* Finds the places in a statement at which SQLite would give a wrong result without an error. */
import { usage } from '../engines/defined-engine.js';
import { isNumber, layoutOf } from './forms.js';
import { ARITHMETIC, mayBeWhole, type Comparison, type Program } from './program.js';
import type { Source } from './sources.js';

const SUMS = /^(sum|avg|total)$/;
export const DATE_FUNCTIONS = /^(date|time|datetime|julianday|unixepoch|strftime|timediff)$/;
export const EPOCH_MODIFIER = /'(unixepoch|auto|julianday)'/i;
const DISTANT = 'years before 0 or after 9999';

/**
 * Returns the warnings about a statement.
 * @throws CoterieError COTERIE_E_USAGE if its result could be wrong
 */
export function checkProgram({ columns, comparisons, operations }: Program, sql: string): string[] {
  const warnings = [...columns].flatMap(({ warning }) => warning ?? []);
  const tested = operations.flatMap(({ name, operands }) =>
    /^(typeof|json_type)$/.test(name) ? operands.flat() : [],
  );
  const isTested = ({ column }: Source): boolean =>
    column !== undefined && tested.some((each) => each.column === column);
  for (const comparison of comparisons) warnings.push(...checkComparison(comparison, isTested));
  for (const { name, operands } of operations) {
    const calculates = ARITHMETIC.test(name) || SUMS.test(name);
    const orders = isOrdering(name, sql);
    // Some of the strings in a column may only happen to look like times.
    const times = operands.filter((value) => value.every(({ form }) => layoutOf(form))).flat();
    for (const source of operands.flat()) {
      if (source.form === 'huge' && (calculates || orders) && !isTested(source)) throw hugeError(source);
      const isTime = source.form === 'date' || isComputedTime(source) || times.includes(source);
      if (isTime && calculates && !isTested(source))
        throw usage(
          `cannot calculate with ${source.name}. Convert each date to seconds with unixepoch(), or write datetime(x, '+1 day')`,
        );
      if (source.form === 'date' && name === 'ToNumber' && !isTested(source))
        throw usage(
          `CAST would turn ${source.name}, into the number of the year, because SQLite has no type for times. Use date(x), datetime(x) or unixepoch(x)`,
        );
      if (
        isEpochNumber(source) &&
        DATE_FUNCTIONS.test(name) &&
        !EPOCH_MODIFIER.test(sql) &&
        !isTested(source)
      )
        throw usage(
          `${name}() would take ${source.name}, for days since antiquity. If they count milliseconds since 1970, write ${name === 'strftime' ? 'strftime(format, ' : `${name}(`}x / 1000, 'unixepoch')`,
        );
      if (isDistant(source) && DATE_FUNCTIONS.test(name))
        warnings.push(`${source.name}, has ${DISTANT}, for which ${name}() returns NULL.`);
      if (source.form === 'invalid' && (calculates || orders)) warnings.push(invalidWarning(source));
    }
    if (name === 'Divide' && operands.every(mayBeWhole)) {
      const isCertain = operands.flat().every(({ form }) => form === 'integer');
      warnings.push(
        `The statement ${isCertain ? 'divides' : 'may divide'} whole numbers, for which SQLite drops the fraction: 7 / 2 is 3. To get 3.5, write 1.0 * a / b.`,
      );
    }
  }
  return [...new Set(warnings)];
}

/** GROUP BY sorts too, but any order serves it. */
export function isOrdering(operation: string, sql: string): boolean {
  return operation === 'min' || operation === 'max' || (operation === 'Sort' && /\border\s+by\b/i.test(sql));
}

/** @param isTested whether the statement asks for the type of each value, and so can leave out the unlike ones */
function checkComparison(comparison: Comparison, isTested: (source: Source) => boolean): string[] {
  const { left, right, operator, affinity, hasInstants } = comparison;
  const distant = [...left, ...right].find(isDistant);
  if (distant !== undefined && operator !== '=' && !hasInstants)
    throw usage(
      `${distant.name}, has ${DISTANT}, which an expression would compare wrongly, as texts. Compare the column itself`,
    );
  // SQLite itself compares constants, for example to check the frame of a window.
  if ([...left, ...right].every(({ constant }) => constant !== undefined)) return [];
  const unlike = left.flatMap((a) =>
    right.flatMap((b) => (areAlike(a, b, comparison) ? [] : [[a, b] as const])),
  );
  // The message should name a column, if one is involved.
  const hasColumn = (pair: readonly Source[]): number => Number(pair.some(({ column }) => column));
  unlike.sort((a, b) => hasColumn(b) - hasColumn(a));
  const isHopeless = unlike.length === left.length * right.length;
  return unlike.flatMap((pair) => {
    const has = (form: string): Source | undefined => pair.find((source) => source.form === form);
    if (has('invalid')) return invalidWarning(has('invalid')!);
    // Values of another type are rightly unequal, unless they stand for the same number or the same time.
    const mayBeEqual =
      (has('numeral') && affinity === 'text') ||
      (has('huge') && has('real')) ||
      (has('date') && pair.every(({ form }) => layoutOf(form)));
    // Two columns of several types always have such a pair, and yet their equal values are found.
    const isSought = pair.some(({ column }) => column === undefined);
    if (!isHopeless && ((operator === '=' && !(mayBeEqual && isSought)) || pair.some(isTested))) return [];
    if (has('huge')) throw hugeError(has('huge')!);
    const [a, b] = pair[0].column === undefined && pair[1].column !== undefined ? [pair[1], pair[0]] : pair;
    const filter = isHopeless ? '' : '. If a column has several types, select its rows with typeof()';
    throw usage(
      `cannot compare ${a.name}${a.name.includes(', ') ? ',' : ''} with ${b.name}. ${adviceFor(a, b)}${filter}`,
    );
  });
}

function areAlike(a: Source, b: Source, { operator, affinity, hasInstants }: Comparison): boolean {
  const forms = [a.form, b.form];
  const isEquality = operator === '=';
  if (forms.includes('invalid')) return isEquality;
  if (forms.includes('huge'))
    return isEquality && forms.some((form) => /^(integer|numeral|text|any)$/.test(form) || a.form === b.form);
  if (forms.includes('any')) return true;
  if (forms.includes('bytes')) return a.form === b.form;
  const texts = forms.filter((form) => !isNumber(form));
  if (texts.length === 0) return true;
  if (texts.length === 1)
    return affinity === 'number'
      ? /^(digits|numeral|text)$/.test(texts[0]!)
      : affinity === 'text' && isEquality && /^(digits|text)$/.test(texts[0]!);
  const [first, second] = forms.map(layoutOf);
  if (first === undefined || second === undefined) {
    const [time, other] = first === undefined ? [b, a] : [a, b];
    if (isComputedTime(time) && other.form === 'words' && /^\d/.test(other.constant ?? '')) return false;
    return !forms.includes('date') || forms.includes('digits') || forms.includes('text');
  }
  if (hasInstants || first === second) return true;
  // A day sorts before each of its times. So midnight is rightly not less than the day, but wrongly greater.
  const isRightAtMidnight = first.length > second.length === (operator === '<');
  return (
    !isEquality &&
    (first.startsWith(second) || second.startsWith(first)) &&
    (isRightAtMidnight || !(forms.includes('date') || isComputedTime(first.length < second.length ? a : b)))
  );
}

function adviceFor(a: Source, b: Source): string {
  const forms = [a.form, b.form];
  const times = forms.filter(layoutOf).length;
  if (times === 2)
    return 'SQLite would compare these times as texts, which have different forms. Put each side in datetime()';
  if (forms.includes('boolean') && times === 0) return 'Write true or false without quotes';
  if (times === 1 && forms.some(isNumber))
    return "If the number counts milliseconds since 1970, convert the time to them, as in unixepoch('2030-01-31') * 1000";
  if (times === 1) return "Write a time as '2030-01-31' or '2030-01-31T12:00Z'";
  if (forms.includes('bytes')) return "Write bytes as x'00ff', or convert them with hex()";
  return 'Write a number without quotes and a string in single quotes, or convert one side, as in CAST(x AS REAL)';
}

/** Whether a function such as `date` has returned this text. */
function isComputedTime({ form, column, constant }: Source): boolean {
  return layoutOf(form) !== undefined && column === undefined && constant === undefined;
}

function isEpochNumber({ form, column }: Source): boolean {
  return column !== undefined && (form === 'integer' || form === 'real');
}

function isDistant({ form, column }: Source): boolean {
  return form === 'date' && column?.hasDistantDates === true;
}

function hugeError({ name }: Source): Error {
  return usage(
    `SQLite cannot order or calculate with ${name}. CAST(x AS REAL) rounds them to about 15 digits. To find one of them, write its digits in single quotes`,
  );
}

function invalidWarning({ name }: Source): string {
  return `The statement uses ${name}. SQLite orders them after all other values, and counts them as 0.`;
}
