/*
 * The constant defaults of a table's schema. A stored row that lacks such a field is read with the default.
 */
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';
import { inProgramRealm } from '../wire/prototype.js';
import { constantValues } from './constant-values.js';
import { defaultOf, EACH, isPlainObject, type Field, type Path } from './structure.js';

export interface Default {
  readonly path: Path;
  /** The value as JSON, from which each row gets its own copy. */
  readonly json: string;
}

/**
 * Omits the defaults that are random, depend on the time, are no JSON, or that their own field would refuse. A field comes
 * before its own fields, so that the default of an object is completed too.
 */
export function constantDefaults(fields: readonly Field[]): Default[] {
  const found = fields.flatMap(({ path, declarations }) => {
    const part = declarations.find(({ givesDefaults }) => givesDefaults)?.part;
    const evaluate = part && defaultOf(part);
    return evaluate ? { path, part, evaluate } : [];
  });
  const values = constantValues(found.map(({ evaluate }) => evaluate));
  return found.flatMap(({ path, part }, at) => {
    const json = attempt(() => JSON.stringify(values[at]));
    if (json === undefined || !isDeepStrictEqual(JSON.parse(json), values[at])) return [];
    // A default need not obey the rules of its own field, but a stored value must.
    return attempt(() => (part.check(values[at]), { path, json })) ?? [];
  });
}

/** Adds the missing defaults in place, and returns whether there were any. */
export function addDefaults(defaults: readonly Default[] | undefined, row: unknown): boolean {
  let isChanged = false;
  if (defaults !== undefined)
    for (const each of defaults) isChanged = isMissing(row, each, 0, true) || isChanged;
  return isChanged;
}

export function lacksDefault(defaults: readonly Default[] | undefined, row: unknown): boolean {
  return defaults?.some((each) => isMissing(row, each, 0, false)) === true;
}

/** Whether one of the defaults can provide a value of one of these indexed fields. */
export function coversAny(defaults: readonly Default[] | undefined, fields: readonly string[]): boolean {
  const covers = (path: Path, names: readonly string[]): boolean =>
    path.every((step, at) => (step === EACH ? /^\d+$/.test(names[at] ?? '') : step === names[at]));
  return (
    defaults?.some(({ path }) =>
      fields.some((field) => covers(path, [field]) || covers(path, field.split('.'))),
    ) === true
  );
}

function isMissing(part: unknown, wanted: Default, at: number, adds: boolean): boolean {
  const step = wanted.path[at]!;
  if (step === EACH)
    return Array.isArray(part) && part.filter((item) => isMissing(item, wanted, at + 1, adds)).length > 0;
  if (!isPlainObject(part)) return false;
  const field = Object.hasOwn(part, step) ? part[step] : undefined;
  if (at < wanted.path.length - 1) return isMissing(field, wanted, at + 1, adds);
  if (field === undefined && adds) part[step] = inProgramRealm(JSON.parse(wanted.json));
  return field === undefined;
}
