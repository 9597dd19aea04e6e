/*
 * Describes the schema of a table in the same way for every library. The digest, the defaults, the unknown fields and
 * the types for `coterie import` all come from this description. The JSON Schemas of the libraries do not serve, because
 * they omit functions, conversions, and most rules of the types that JSON lacks.
 */
import { types } from 'node:util';
import { attempt } from '@coterie/contract';
import { arktype } from './libraries/arktype.js';
import { jsonSchemaReader } from './libraries/json-schema.js';
import type { Reader } from './libraries/reader.js';
import { valibot } from './libraries/valibot.js';
import { zod } from './libraries/zod.js';
import { zod3 } from './libraries/zod3.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';
import { isPlainObject, type Part, type Rules } from './structure.js';
import { checkOf } from './value-check.js';

/** A function may build a recursive schema anew at each level. Beyond these limits, its parts count as hidden. */
const MAX_DEPTH = 100;
const MAX_PARTS = 10_000;
const DAY_MS = 86_400_000;
const READERS: Readonly<Record<string, readonly Reader<object>[]>> = {
  zod: [zod, zod3],
  valibot: [valibot],
  arktype: [arktype],
};
/** A bound function shows no source, and the libraries keep the form of `normalize` in a closure. */
const HIDING_SOURCE = /^function \(\) \{ \[native code\]|\.normalize\([\w$]+\)/;

export interface Description {
  readonly root: Part;
  readonly parts: readonly Part[];
  /** Whether the rules of all parts may stay equal although the schema accepts other rows. */
  readonly hidesRules: boolean;
}

export function describeSchema(schema: ArgumentSchema): Description {
  if (schema === true) return describeSchema({});
  if (!('~standard' in schema)) return describe(...jsonSchemaReader(schema));
  const { vendor = '' } = schema['~standard'] as { readonly vendor?: string };
  const reader = Object.hasOwn(READERS, vendor) && READERS[vendor]!.find((each) => each.isNode(schema));
  if (reader) return describe(schema, reader);
  const convert = (): object => jsonSchemaOf(schema);
  // Another library may write a JSON Schema that ajv refuses.
  const described = attempt(() => describe(...jsonSchemaReader(convert(), convert)));
  return { ...(described ?? describeSchema(true)), hidesRules: true };
}

function describe<Node extends object>(root: Node, reader: Reader<Node>): Description {
  const found = new Map<Node, { readonly part: Part; readonly depth: number }>();
  let hidesRules = false;

  function partOf(node: Node, depth: number): Part {
    if (!found.has(node))
      found.set(node, { part: { rules: 'hidden', check: (value) => checkOf(node)(value) }, depth });
    return found.get(node)!.part;
  }

  function rulesOf(value: unknown, depth: number): Rules {
    if (typeof value === 'string') return JSON.stringify(value);
    if (Object(value) !== value) return `${typeof value} ${Object.is(value, -0) ? '-0' : String(value)}`;
    if (reader.isNode(value as object)) return partOf(value as Node, depth);
    const each = (items: Iterable<unknown>): Rules[] => Array.from(items, (item) => rulesOf(item, depth));
    if (Array.isArray(value)) return each(value);
    if (types.isSet(value) || types.isMap(value)) return new Set(each(value));
    if (isPlainObject(value)) return new Set(each(Object.entries(value)));
    const text = textOf(value as object);
    hidesRules ||= text === undefined || (typeof value === 'function' && HIDING_SOURCE.test(text));
    return JSON.stringify([text]);
  }

  function read(node: Node, depth: number): Omit<Part, 'check'> {
    const { rules, inner, all, any, fields, patterns, rest, tuple, item, ...plain } = reader.read(node);
    const below = (each: Node): Part => partOf(each, depth + 1);
    return {
      ...plain,
      rules: rulesOf(rules, depth + 1),
      inner: inner && below(inner),
      all: all?.map(below),
      any: any?.map(below),
      fields: fields && new Map(Array.from(fields, ([name, field]) => [name, below(field)])),
      patterns: patterns?.map(([pattern, field]) => [pattern, below(field)]),
      rest: rest && below(rest),
      tuple: tuple?.map(below),
      item: item && below(item),
    };
  }

  const rootPart = partOf(root, 0);
  // The loop also visits the parts that it adds, so the limits cut off the deepest ones.
  for (const [node, { part, depth }] of found) {
    const level = depth < MAX_DEPTH && found.size < MAX_PARTS ? attempt(() => read(node, depth)) : undefined;
    Object.assign(part, level);
    hidesRules ||= level === undefined || level.hidesRules === true;
  }
  return { root: rootPart, parts: Array.from(found.values(), ({ part }) => part), hidesRules };
}

/** Returns undefined for an object whose content may differ between processes, such as an instance of a class. */
function textOf(value: object): string | undefined {
  if (typeof value === 'function') return Function.prototype.toString.call(value);
  if (types.isRegExp(value)) return String(value);
  if (!types.isDate(value)) return undefined;
  // A bound such as "18 years ago" differs at each start, so that the members would never agree on a digest. It has the
  // milliseconds of that start, whereas a fixed bound is the first or the last millisecond of a second.
  const time = value.getTime();
  const isFixed = Math.abs(time) < DAY_MS || time % 1000 === 0 || (time + 1) % 1000 === 0;
  return isFixed ? `Date ${time}` : undefined;
}
