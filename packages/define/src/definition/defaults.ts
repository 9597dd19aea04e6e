/*
 * The constant defaults of a table's schema. A stored row that lacks such a field is read with the default.
 */
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';
import { inProgramRealm } from '../wire/prototype.js';
import { isPlainObject, structureOf, type Described } from './structure.js';
import { describeDefaults } from './library-defaults.js';
import { atOtherMoments } from './other-moments.js';
import { checkOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';

/** Stands for each item of an array. */
const EACH = 0;

/** The keywords of JSON Schema by which one field of an object can make the object invalid. */
const RELATIONS = [
  ...['not', 'if', 'then', 'else', 'allOf', 'anyOf', 'oneOf'],
  ...['dependentRequired', 'dependentSchemas', 'dependencies'],
];

type Path = readonly (string | typeof EACH)[];

export interface Default {
  readonly path: Path;
  /** The value as JSON, from which each row gets its own copy. */
  readonly json: string;
}

interface Found {
  readonly path: Path;
  readonly part: Described;
}

interface Validator {
  validate(value: unknown): { readonly issues?: readonly { readonly path?: readonly unknown[] }[] };
}

/** Omits the defaults that are random, depend on the time, are no JSON, or that the schema itself would refuse. */
export function constantDefaults(schema: ArgumentSchema): Default[] {
  if (schema === true) return [];
  let found = defaultsIn(describeDefaults(schema), []);
  if (found.length > 0 && '~standard' in schema)
    for (const again of atOtherMoments(() => defaultsIn(describeDefaults(schema), [])))
      found = found.filter(({ path, part }) =>
        again.some((other) => isDeepStrictEqual([path, part.default], [other.path, other.part.default])),
      );
  return found.flatMap((each) => {
    const json = attempt(() => JSON.stringify(each.part.default));
    const isJson =
      json !== undefined &&
      isDeepStrictEqual(
        JSON.parse(json),
        attempt(() => structuredClone(each.part.default)),
      );
    return isJson && isAccepted(schema, each) ? { path: each.path, json } : [];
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

/** A field comes before its own fields, so that the default of an object is completed too. */
function defaultsIn(part: Described, path: Path): Found[] {
  const { fields = {}, item } = structureOf(part);
  return [
    ...(part.default !== undefined && typeof path.at(-1) === 'string' ? [{ path, part }] : []),
    ...Object.entries(fields).flatMap(([name, field]) =>
      name === '__proto__' || mayConflict(part, name) ? [] : defaultsIn(field, [...path, name]),
    ),
    ...(item ? defaultsIn(item, [...path, EACH]) : []),
  ];
}

/** Whether an object that is valid without this field may be invalid with it. */
function mayConflict(part: Described, name: string): boolean {
  const { properties, required, maxProperties, ...rest } = part as Record<string, unknown>;
  if (properties === undefined || (Array.isArray(required) && required.includes(name))) return false;
  const relations = JSON.stringify(RELATIONS.map((keyword) => rest[keyword]));
  return maxProperties !== undefined || relations.includes(JSON.stringify(name));
}

/** A default need not obey the rules of its own field, but a stored value must. */
function isAccepted(schema: Exclude<ArgumentSchema, true>, { path, part }: Found): boolean {
  const value = structuredClone(part.default);
  if (!('~standard' in schema)) return attempt(() => (checkOf(part as ArgumentSchema)(value), true)) === true;
  const row = path.reduceRight((inner, step) => (step === EACH ? [inner] : { [step]: inner }), value);
  const result = attempt(() => (schema['~standard'] as unknown as Validator).validate(row));
  // Zod returns a rejected promise if a refinement throws for this incomplete row, which would end the process.
  Promise.resolve(result).catch(() => undefined);
  const { issues = [] } = result ?? {};
  const keyOf = (step: unknown): unknown =>
    typeof step === 'object' ? (step as { key: unknown }).key : step;
  return !issues.some((issue) => path.every((step, at) => keyOf(issue.path?.[at]) === step));
}
