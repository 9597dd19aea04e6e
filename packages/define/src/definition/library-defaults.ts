/*
 * Describes the fields of a schema with their defaults, as its library has them. The JSON Schemas of the libraries do
 * not serve: Zod turns a default of Infinity into null, ArkType omits its defaults, and Valibot has no JSON Schema.
 */
import { attempt } from '@coterie/contract';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';
import type { Described } from './structure.js';

/** One level of a library's schema. `inner` is the schema that it wraps. */
interface Level<Part> {
  readonly default?: unknown;
  readonly inner?: Part | undefined;
  readonly fields?: Readonly<Record<string, Part>> | undefined;
  readonly item?: Part | undefined;
}

interface ZodPart {
  readonly _zod: {
    readonly def: {
      readonly defaultValue?: unknown;
      readonly innerType?: ZodPart;
      readonly shape?: Readonly<Record<string, ZodPart>>;
      readonly element?: ZodPart;
    };
  };
}

interface ValibotPart {
  readonly type: string;
  readonly default?: unknown;
  readonly wrapped?: ValibotPart;
  readonly entries?: Readonly<Record<string, ValibotPart>>;
  readonly item?: ValibotPart;
}

/** A property of an ArkType object, or a type. */
interface ArkPart {
  readonly key?: unknown;
  readonly default?: unknown;
  readonly value?: ArkPart;
  readonly structure?: {
    readonly props: readonly ArkPart[];
    readonly sequence?: { readonly variadic?: ArkPart; readonly isVariadicOnly: boolean };
  };
}

/** Evaluates the defaults anew in each call. */
export function describeDefaults(schema: Exclude<ArgumentSchema, true>): Described {
  if (!('~standard' in schema)) return schema;
  const { vendor } = schema['~standard'] as { readonly vendor?: string };
  const described = attempt(() => {
    if ('_zod' in schema) return describe(schema as unknown as ZodPart, ofZod);
    if (vendor === 'valibot') return describe(schema as unknown as ValibotPart, ofValibot);
    return vendor === 'arktype' ? describe(schema as unknown as ArkPart, ofArkType) : undefined;
  });
  return described ?? jsonSchemaOf(schema);
}

/** The description of a recursive schema ends where that repeats itself. */
function describe<Part>(
  part: Part,
  levelOf: (part: Part) => Level<Part>,
  above: readonly Part[] = [],
): Described {
  if (above.includes(part)) return {};
  const { default: value, inner, fields, item } = levelOf(part);
  const below = (each: Part): Described => describe(each, levelOf, [...above, part]);
  const entries = fields && Object.entries(fields).map(([name, field]) => [name, below(field)] as const);
  return {
    ...(inner && below(inner)),
    ...(entries && { properties: Object.fromEntries(entries) }),
    ...(item && { items: below(item) }),
    ...(value !== undefined && { default: value }),
  };
}

function ofZod({ _zod: { def } }: ZodPart): Level<ZodPart> {
  return {
    default: attempt(() => def.defaultValue),
    inner: def.innerType,
    fields: def.shape,
    item: def.element,
  };
}

function ofValibot({ type, default: given, wrapped, entries, item }: ValibotPart): Level<ValibotPart> {
  // The default of `nullable` replaces a null, and not a missing field.
  return { default: type === 'nullable' ? undefined : valueOf(given), inner: wrapped, fields: entries, item };
}

function ofArkType({ key, default: given, value, structure }: ArkPart): Level<ArkPart> {
  if (key !== undefined) return { default: valueOf(given), inner: value };
  const { props = [], sequence } = structure ?? {};
  if (sequence !== undefined) return { item: sequence.isVariadicOnly ? sequence.variadic : undefined };
  return { fields: Object.fromEntries(props.map((prop) => [prop.key as string, prop])) };
}

function valueOf(given: unknown): unknown {
  return typeof given === 'function' ? attempt(given as () => unknown) : given;
}
