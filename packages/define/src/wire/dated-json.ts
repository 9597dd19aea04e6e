/*
 * A notation for answers with dates or undefined fields, which is almost as fast as JSON. Such a part is written as an
 * object with the empty name: `{"":1767225600000}` or `{"":null}`. Only a program's own queries use the notation, so it
 * never reaches a socket, a store or another release.
 */
import { inProgramRealm, prototypeOf } from './prototype.js';
import { MAX_VALUE_BYTES, PLAIN, checkValue, parseValue, writeQuickly } from './values.js';

const DATED = 'd';
const MARK = '';
const UNDEFINED = { [MARK]: null };
/** The result for a value that needs the general notation. */
const RARE = Symbol('rare');

type Fields = Record<string, unknown>;

/** Like `writeQuickly`, for a client in the same process. @throws Error unless it is plain data within the limits */
export function writeOwnAnswer(value: unknown): string {
  if (value === undefined) return '';
  const isJson = checkValue(value);
  const json = isJson ? value : marked(value);
  const text = json === RARE ? undefined : (isJson ? PLAIN : DATED + PLAIN) + JSON.stringify(json);
  // The general notation decides about a large answer, so that the limit is the same for all clients.
  return text !== undefined && text.length <= MAX_VALUE_BYTES / 3 ? text : writeQuickly(value);
}

/** Parses the trusted value of an answer, in any notation. */
export function parseAnswer(text: string): unknown {
  if (text === '') return undefined;
  return text[0] === DATED ? inProgramRealm(revived(parseValue(text.slice(1)))) : parseValue(text);
}

/** Copies only the objects and arrays that lead to a mark. */
function marked(value: unknown): unknown {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0) ? value : RARE;
  if (typeof value === 'bigint' || value === undefined) return RARE;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return markedItems(value);
  const prototype = prototypeOf(value);
  if (prototype === Object.prototype) return markedFields(value as Fields);
  const time = prototype === Date.prototype ? (value as Date).getTime() : NaN;
  return Number.isNaN(time) ? RARE : { [MARK]: time };
}

function markedItems(items: readonly unknown[]): unknown {
  let copy: unknown[] | undefined;
  for (let at = 0; at < items.length; at++) {
    const item = marked(items[at]);
    if (item === RARE) return RARE;
    if (item !== items[at]) (copy ??= [...items])[at] = item;
  }
  return copy ?? items;
}

function markedFields(fields: Fields): unknown {
  let copy: Fields | undefined;
  for (const name in fields) {
    if (!Object.prototype.hasOwnProperty.call(fields, name)) continue;
    const field = fields[name];
    const part = field === undefined ? UNDEFINED : marked(field);
    if (part === RARE || name === MARK) return RARE;
    if (part !== field) (copy ??= { ...fields })[name] = part;
  }
  return copy ?? fields;
}

/** Replaces the marks in place. */
function revived(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) value[at] = revived(value[at]);
    return value;
  }
  const fields = value as Fields;
  for (const name in fields) {
    if (!Object.prototype.hasOwnProperty.call(fields, name)) continue;
    const field = fields[name];
    if (name === MARK) return field === null ? undefined : new Date(field as number);
    if (typeof field !== 'object') continue;
    const part = revived(field);
    if (part !== field) fields[name] = part;
  }
  return fields;
}
