/* Reads text as a value of a given type, but only if the text has one meaning and the value loses nothing. */
import { parsePlainJson } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import { withTypes } from '@coterie/sdk/portable';
import { parseMarked } from './number-texts.js';

const ISO_TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(?:\.(\d+))?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$/i;
const DECIMAL = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(e[+-]?\d+)?$/i;
/** Converting more digits takes more than linear time. */
const MAX_BIGINT_DIGITS = 10_000;

/** A text is not a value of the wanted type. The message continues a sentence that quotes the text. */
export class TextError extends Error {
  /** @param acceptedAs the type in `--type` with which the text would be accepted */
  constructor(
    message: string,
    readonly acceptedAs?: string,
  ) {
    super(message);
  }
}

export interface DateOptions {
  /** Whether a time without a zone is in UTC. */
  readonly isUtc?: boolean;
  /** If set, digits beyond milliseconds are cut off, and this function is told so. */
  readonly onCut?: (() => void) | undefined;
}

/** A day without a time is its midnight in UTC, as in JavaScript. @throws TextError */
export function dateOf(text: string, { isUtc = false, onCut }: DateOptions = {}): Date {
  const [, day, time, seconds = ':00', fraction = '', zone] = ISO_TIME.exec(text) ?? [];
  if (day === undefined) {
    const doubt = /^\d\d?[/.-]\d\d?[/.-]\d\d/.test(text)
      ? 'does not say which part is the day and which the month'
      : DECIMAL.test(text)
        ? 'could count days, seconds or milliseconds'
        : 'is not a date in ISO 8601';
    throw new TextError(`${doubt}. Write dates as 2026-03-31 or 2026-03-31T08:00:00Z`);
  }
  const local = `${day}T${time ?? '00:00'}${seconds}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const [, hours, minutes = '00'] = /^([+-]\d\d):?(\d\d)?/.exec(zone ?? '') ?? [];
  const date = new Date(local + (hours === undefined ? 'Z' : `${hours}:${minutes}`));
  // JavaScript would turn 30 February into a day in March.
  if (Number.isNaN(date.getTime()) || new Date(`${local}Z`).toISOString() !== `${local}Z`)
    throw new TextError('is a day or a time that does not exist');
  if (time !== undefined && zone === undefined && !isUtc)
    throw new TextError('has no time zone. Add one, such as Z or +02:00', 'utc');
  if (/[1-9]/.test(fraction.slice(3))) {
    if (onCut === undefined)
      throw new TextError(
        'is more precise than the milliseconds of a Date. Add --cut-times to drop the further digits in all fields',
      );
    onCut();
  }
  return date;
}

/** @param mayGroup whether the text may come from a country in which a point groups thousands @throws TextError */
export function numberOf(text: string, mayGroup = false): number {
  const [all, sign = '', whole = '', fraction, exponent = ''] = DECIMAL.exec(text) ?? [];
  if (all === undefined)
    throw new TextError(
      /^[+-]?[\d.]*,[\d.,]+$/.test(text)
        ? 'has a comma that may mark decimals or thousands. Write numbers as 1234.5'
        : 'is not a number. Write numbers as 1234.5, without a unit',
    );
  if (mayGroup && /^[+-]?[1-9]\d{0,2}\.\d{3}$/.test(text))
    throw new TextError(
      'has a point that may mark decimals or thousands. Remove it if it marks thousands',
      'number',
    );
  const json = `${sign}${whole.replace(/^0+/, '') || '0'}${fraction ? `.${fraction}` : ''}${exponent}`;
  const number = attempt(() => parsePlainJson(json, { exact: true }) as number);
  if (number === undefined)
    throw new TextError('would be rounded as a number. Give the field the type bigint or string');
  return number;
}

/** @throws TextError */
export function bigintOf(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text) || text.length > MAX_BIGINT_DIGITS)
    throw new TextError('is not a whole number. Write all its digits, without separators');
  return BigInt(text);
}

/** @throws TextError */
export function booleanOf(text: string): boolean {
  if (/^(true|t|yes|1)$/i.test(text)) return true;
  if (/^(false|f|no|0)$/i.test(text)) return false;
  throw new TextError('is not a boolean. Write true or false');
}

/** The numbers in the result may be marked, as by {@link parseMarked}. @throws TextError */
export function jsonOf(text: string, keepsDigits = false): unknown {
  try {
    return withTypes(parseMarked(text, keepsDigits).json);
  } catch (error) {
    throw new TextError(
      error instanceof SyntaxError
        ? 'is not JSON. Write a list as ["a","b"], and an object as {"a":1}'
        : `cannot be stored: ${(error as Error).message}`,
    );
  }
}
