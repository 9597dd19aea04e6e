import { isDeepStrictEqual, types } from 'node:util';
import { prototypeOf } from '../wire/prototype.js';
import { absentFields } from './absent-fields.js';
import { declaredFields } from './declared-fields.js';
import { describeSchema } from './description.js';
import { schemaGraph } from './schema-graph.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';
import { storableCheck } from './storable.js';
import { strictFieldRemover } from './strict-fields.js';

type Fields = Readonly<Record<string, unknown>>;

/**
 * @param stored returns the row as it was before the change, or undefined for a new row
 * @param mayKeep whether the row may have a further unknown field at this path
 * @throws TypeError for an invalid row
 */
export type RowCheck = (
  row: unknown,
  stored?: () => unknown,
  mayKeep?: (path: readonly string[]) => boolean,
) => void;

/**
 * Compiles the schema of a table. A row is stored as it is, so it is also invalid if the schema would return something
 * else. Only an unknown field that the stored row already has may remain, because newer code may have written it.
 * @throws Error for an invalid schema, or one that admits no row with an indexed field
 */
export function rowCheck(schema: ArgumentSchema, indexed: readonly string[]): RowCheck {
  const check = storableCheck(schema);
  // Without a JSON Schema nothing is refused, so that a Valibot table that could be declared before still can.
  const lacks = absentFields('properties' in jsonSchemaOf(schema) ? schema : true);
  const unknown = indexed.find((field) => lacks(field) && lacks(field.split('.')[0]!));
  if (unknown !== undefined) throw new TypeError(`it lacks the indexed field ${unknown}`);
  const graph = schema === true || '~standard' in schema ? [] : [schemaGraph(schema)];
  const withoutKept = strictFieldRemover(describeSchema(schema));
  return (whole, stored, mayKeep) => {
    const isKept = (path: readonly string[]): boolean =>
      hasField(stored?.(), path) || mayKeep?.(path) === true;
    const row = withoutKept(whole, isKept);
    const compare = (given: unknown, output: unknown, path: readonly string[]): void => {
      if (Object.is(given, output) || (output === undefined && isKept(path))) return;
      const fault = (what: string): TypeError => new TypeError(`/${path.join('/')} ${what}`);
      if (output === undefined) throw fault('is unknown to the schema');
      if (given === undefined)
        throw fault('is missing, and only stored rows get a default, if it is constant');
      if (hasFields(given) && hasFields(output) && Array.isArray(given) === Array.isArray(output))
        for (const key of Object.keys({ ...given, ...output }))
          compare(given[key], output[key], [...path, key]);
      else if (isEqual(given, output)) return;
      else if (haveSameKeys(given, output)) compare(itemsOf(given), itemsOf(output), path);
      else throw fault('would be converted by the schema, and a table converts nothing');
    };
    compare(row, declaredFields(check(row), row, graph), []);
  };
}

/** `isDeepStrictEqual` alone is slow for dates, and takes quadratic time for a Set of objects. */
function isEqual(given: unknown, output: unknown): boolean {
  if (types.isDate(given) && types.isDate(output)) return Object.is(given.getTime(), output.getTime());
  const isAlike = [types.isSet, types.isMap].some((is) => is(given) && is(output));
  const listOf = (collection: unknown): unknown[] => [...(collection as Iterable<unknown>)];
  return (isAlike && isDeepStrictEqual(listOf(given), listOf(output))) || isDeepStrictEqual(given, output);
}

/** Whether these are two Sets or two Maps whose items correspond by their positions. */
function haveSameKeys(given: unknown, output: unknown): boolean {
  if (types.isSet(given) && types.isSet(output)) return given.size === output.size;
  return (
    types.isMap(given) && types.isMap(output) && isDeepStrictEqual([...given.keys()], [...output.keys()])
  );
}

/** Returns the items of an array or a Set, or the values of a Map. */
function itemsOf(value: unknown): readonly unknown[] | undefined {
  if (types.isSet(value) || types.isMap(value)) return [...value.values()];
  return Array.isArray(value) ? value : undefined;
}

/** The items of a collection may have moved, so any of them counts. */
function hasField(value: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return value !== undefined;
  return (itemsOf(value) ?? (hasFields(value) ? [value[name]] : [])).some((part) => hasField(part, rest));
}

function hasFields(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) || (prototypeOf(value) ?? Object.prototype) === Object.prototype;
}
