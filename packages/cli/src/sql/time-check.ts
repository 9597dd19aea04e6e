/* Finds the mistakes with SQLite's date functions that give NULL or a wrong result, but no error. */
import { usage } from '../engines/defined-engine.js';
import { isNumber } from './forms.js';
import { quotedText } from './names.js';
import { DATE_FUNCTIONS, EPOCH_MODIFIER, isOrdering } from './program-check.js';
import { textName, type Operation, type Program } from './program.js';
import type { Source, Unit, Value } from './sources.js';
import type { Sqlite } from './sqlite.js';

const SAMPLE = '2030-01-15 12:00';

/** @throws CoterieError COTERIE_E_USAGE */
export function checkTimes(sqlite: Sqlite, { comparisons, operations, stored }: Program, sql: string): void {
  const unitOf = (value: Value): Unit | undefined =>
    commonUnit(value, ({ unit, origin }) => unit ?? (origin && stored.unitOf(origin)));
  /** The size of stored numbers only suggests a unit, so it counts only against the result of a date function. */
  const checkUnits = (left: Value, right: Value, only?: Unit): void => {
    for (const [time, other] of [[left, right] as const, [right, left] as const]) {
      const unit = commonUnit(time, (source) => source.unit);
      if (unit === undefined || unit !== (only ?? unit) || (unitOf(other) ?? unit) === unit) continue;
      throw usage(
        unit === 'seconds'
          ? `cannot mix ${nameIn(other)}, of the size of milliseconds since 1970, with seconds. Multiply the seconds by 1000, as in unixepoch('now') * 1000`
          : `cannot mix ${nameIn(other)}, of the size of seconds since 1970, with milliseconds. Use unixepoch() without the factor 1000`,
      );
    }
  };
  for (const { left, right, operator, affinity } of comparisons) {
    checkUnits(left, right);
    const sources = [...left, ...right];
    if (operator !== '=' && affinity !== 'number' && !sources.some(({ form }) => isNumber(form)))
      checkWidths(sources);
  }
  for (const operation of operations) {
    const { name, operands, literals = [] } = operation;
    // Milliseconds minus numbers of the size of seconds may be a time minus a duration.
    if (name === 'Subtract') checkUnits(operands[0]!, operands[1]!, 'seconds');
    if (isOrdering(name, sql)) checkWidths(operands.flat());
    if (!DATE_FUNCTIONS.test(name)) continue;
    checkLiterals(sqlite, operation, sql);
    const at = name === 'strftime' ? 1 : 0;
    const time = operands[at] ?? [];
    const unit = time.every(({ form }) => isNumber(form)) ? unitOf(time) : undefined;
    if (unit === 'milliseconds' || (unit === 'seconds' && !EPOCH_MODIFIER.test(`'${literals[at + 1]}'`)))
      throw usage(
        `${name}() returns NULL for ${nameIn(time)}, of the size of ${unit} since 1970. Give it x${unit === 'seconds' ? '' : ' / 1000'}, 'unixepoch'`,
      );
  }
}

function checkLiterals(sqlite: Sqlite, { name, literals = [] }: Operation, sql: string): void {
  const isNull = (call: string, ...values: string[]): boolean =>
    sqlite.all(`SELECT ${call}(${values.map(quotedText).join()})`)[0]![0] === null;
  const refusal = (text: string, advice: string): Error =>
    usage(`${name}() returns NULL because of ${textName(text)}. ${advice}`);
  const [format, time, ...rest] = name === 'strftime' ? literals : [undefined, ...literals];
  if (format !== undefined && isNull('strftime', format, SAMPLE))
    throw refusal(format, 'The usual parts of a format are %Y, %m, %d, %H, %M, %S, %j, %w, %W and %s');
  const isEpoch = EPOCH_MODIFIER.test(`'${rest[0]}'`);
  // SQLite also passes on a constant from another place, such as the label of a total in a UNION.
  const bare = (text: string): string => text.replaceAll(/[\s']/g, '');
  const isArgument = (text: string): boolean =>
    ['(', ','].some((mark) => bare(sql).includes(mark + bare(text)));
  for (const text of name === 'timediff' ? [time, rest[0]] : [time])
    if (text !== undefined && isArgument(text) && isNull('julianday', text, ...(isEpoch ? [rest[0]!] : [])))
      throw refusal(
        text,
        "Write a time as 'now', '2030-01-31' or '2030-01-31T12:00Z', and seconds as x, 'unixepoch'",
      );
  for (const modifier of name === 'timediff' ? [] : rest.slice(isEpoch ? 1 : 0))
    if (modifier !== undefined && isNull('julianday', SAMPLE, modifier))
      throw refusal(
        modifier,
        "A modifier counts seconds, minutes, hours, days, months or years, as in '-7 days', or is like 'start of month' or 'weekday 1'. 'unixepoch' must come first",
      );
}

function checkWidths(sources: readonly Source[]): void {
  if (sources.some(({ isUneven }) => isUneven))
    throw usage(
      "strftime('%s') returns texts, which have the wrong order if a time is before September 2001 or after 2286. Use unixepoch(), which returns numbers",
    );
}

/** Ignores constants, such as the 0 in `coalesce(created, 0)`. */
function commonUnit(value: Value, unitOf: (source: Source) => Unit | undefined): Unit | undefined {
  const units = new Set(value.filter(({ constant }) => constant === undefined).map(unitOf));
  return units.size === 1 ? [...units][0] : undefined;
}

function nameIn(value: Value): string {
  return value.find(({ constant }) => constant === undefined)!.name;
}
