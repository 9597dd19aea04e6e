/* Reads the conditions of `--where`, and notices those that are probably written in another language, such as SQL. */
import { Flags } from '@coterie/cli-kit';
import type { Condition, EngineAdmin, ValueType } from '@coterie/sdk/define';
import { textOf, usage } from '../engines/defined-engine.js';
import { soughtValue } from './words.js';

/** The default operator is `=`. */
export type WordCondition = readonly [field: string, word: string, operator?: Condition[1]];

export const WHERE_FLAG = Flags.string({
  summary:
    'Find rows by a field, also with <, <=, > or >= in place of =. Repeat the flag for conditions that must all hold. A missing field equals null, and a date is written as 2026-07-03 or 2026-07-03T08:00Z. The node scans the table unless an index fits',
  helpValue: 'FIELD=VALUE',
  multiple: true,
  multipleNonGreedy: true,
});

const ADVICE =
  'Each --where compares one field with one exact value, and you can repeat the flag. For patterns, "or", "not" and expressions, use "coterie sql"';
/** Further conditions, the rest of an operator such as `<>`, the quotes of SQL, or a function. */
const EXPRESSION = /\s(and|or)\s|&&|\|\||^\s*[<>=~!']|[,;&\s][\w.]+\s*[<>=]|\w\(.*\)|^now\b/is;
/** Wildcards, regular expressions, lists, ranges, stray spaces, and the constants of other languages. */
const PATTERN = /[*%?|,;\\]|\.\.|^[\s^/("$]|[\s$]$|^(not\s|(null|none|nil|undefined|true|false)$)/i;
const DAY = /^\s*\d{4}-\d\d-\d\d\s*$/;
const LONG_INTEGER = /^-?[1-9]\d{15,}$/;
const EARLIEST = new Date(-8.64e15);

export interface Filter {
  readonly conditions: readonly Condition[];
  /** True if it is already known that no row matches. */
  readonly isEmpty: boolean;
  /** How the filter was read, in words. */
  readonly text: string;
  /** What to say if no row matches. Undefined unless the filter may have been meant differently. */
  readonly doubt: string | undefined;
}

/** @throws CoterieError COTERIE_E_USAGE */
export function wordConditions(flags: readonly string[]): WordCondition[] {
  return flags.map((condition) => {
    const [, field, operator, word] = /^([^=<>]*[^=<>!\s])\s*([<>]=?|=)(.*)$/s.exec(condition) ?? [];
    if (field === undefined)
      throw usage(
        `--where takes FIELD=VALUE, or the same in quotes with <, <=, > or >=, not "${condition}". ${ADVICE}`,
      );
    // A space after the operator is layout only if there is one before it too.
    return [field, /\s/.test(condition[field.length]!) ? word!.trimStart() : word!, operator as Condition[1]];
  });
}

/**
 * Words are read as JSON first. If no row equals that value, they may be strings, such as a postal code.
 * @throws CoterieError COTERIE_E_USAGE, or RangeError if a field is misspelt or has another type
 */
export async function filterOf(
  admin: EngineAdmin,
  table: string,
  words: Iterable<WordCondition>,
): Promise<Filter> {
  const exists: Exists = async (...condition) =>
    (await admin.find(table, [condition], { limit: 1 })).items.length > 0;
  const conditions: Condition[] = [];
  let isEmpty = false;
  let advice: string | undefined;
  for (const [field, word, operator = '='] of words) {
    let value = await soughtValue(word);
    const asText = `--where reads this as ${conditionText([field, operator, value])}`;
    // Such a comparison would match rows, but not the ones that are meant.
    if (operator !== '=' && value === word && EXPRESSION.test(word))
      throw usage(`${asText}. If you mean that text, put it in double quotes. ${ADVICE}`);
    const isDoubtful = typeof value === 'string' && (EXPRESSION.test(value) || PATTERN.test(value));
    if (value === word && !isDoubtful)
      value = (await bigintIn(exists, field, word)) ?? (await dateIn(exists, field, word)) ?? value;
    // A misspelt field is missing from every row, but so is one that the schema has just gained.
    if (
      value === null &&
      !isDeclared(await admin.rowType(table), field) &&
      !(await exists(field, '!=', null)) &&
      (await exists(field, '=', null))
    )
      throw usage(`no row of ${table} has a value in ${field}`);
    if (operator === '=' && !(await exists(field, '=', value))) {
      if (value !== word && (await exists(field, '=', word))) value = word;
      else {
        isEmpty = true;
        await checkComparable(exists, field, value, word).catch((error: unknown) => {
          throw isDoubtful && error instanceof RangeError
            ? usage(`${error.message}. ${asText}. ${ADVICE}`)
            : error;
        });
        if (isDoubtful || Array.isArray(value)) advice = ADVICE;
        else if (value instanceof Date && DAY.test(word))
          advice ??= 'For a whole day, give one --where with >= and another with <, or use "coterie sql"';
      }
    } else if (operator !== '=' && isDoubtful) advice = ADVICE;
    conditions.push([field, operator, value]);
  }
  const text = conditions.map(conditionText).join(' and ');
  return {
    conditions,
    isEmpty,
    text,
    doubt: advice && `No row matches the filter, which was read as ${text}. ${advice}.`,
  };
}

/** A name with dots is a path, unless the schema has a field of that name. */
function isDeclared(rowType: ValueType, field: string): boolean {
  const step = (type: ValueType | undefined, name: string): ValueType | undefined => type?.fields?.get(name);
  return (step(rowType, field) ?? field.split('.').reduce(step, rowType)) !== undefined;
}

type Exists = (...condition: Condition) => Promise<boolean>;

/** A comparison fails if the field is misspelt, or has another type. */
async function checkComparable(exists: Exists, field: string, value: unknown, word: string): Promise<void> {
  if (value instanceof Date) await exists(field, '>=', value);
  else if (typeof value !== 'object')
    await exists(field, '>=', value).catch((error: unknown) =>
      exists(field, '>=', word).catch(() => Promise.reject(error as Error)),
    );
}

/** Like `exists`, but returns false if the field has another type. */
function holds(exists: Exists, ...condition: Condition): Promise<boolean> {
  return exists(...condition).catch((error: unknown) =>
    error instanceof RangeError ? false : Promise.reject(error as Error),
  );
}

/** Returns undefined unless the word is a long integer, and the field holds numbers or bigints. */
async function bigintIn(exists: Exists, field: string, word: string): Promise<bigint | undefined> {
  if (!LONG_INTEGER.test(word)) return undefined;
  const value = BigInt(word);
  return (await holds(exists, field, '<', value)) || (await holds(exists, field, '>=', value))
    ? value
    : undefined;
}

/** Returns undefined unless the word resembles a date, and the field holds dates. */
async function dateIn(exists: Exists, field: string, word: string): Promise<Date | undefined> {
  if (!/^\s*\d{1,4}[/.-]\d\d?[/.-]\d/.test(word) || !(await holds(exists, field, '>=', EARLIEST)))
    return undefined;
  if (await holds(exists, field, '>=', ''))
    throw usage(
      `${field} is a Date in some rows and a string in others. Write "${word}" with its quotes for the string, or {"$":"Date","v":"${word}"} for the Date`,
    );
  const { dateOf } = await import('./text-values.js');
  try {
    return dateOf(word.trim());
  } catch (error) {
    throw usage(`${field} is a Date, and ${word} ${(error as Error).message}`);
  }
}

function conditionText([field, operator, value]: Condition): string {
  return `${field} ${operator} ${typeof value === 'string' ? `the text ${JSON.stringify(value)}` : textOf(value, true)}`;
}
