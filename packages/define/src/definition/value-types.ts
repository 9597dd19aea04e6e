/* Finds the types that a schema wants, so that a tool can convert text to them. The schema still checks each row. */
import type { ValueType } from '../wire/repair-types.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';

/** A schema may be recursive. Beyond these limits, a type counts as unknown. */
const MAX_DEPTH = 12;
const MAX_PARTS = 5000;
const UNKNOWN: ValueType = {};

interface Shape {
  readonly type?: string | readonly string[];
  readonly $ref?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly nullable?: boolean;
  readonly default?: unknown;
  readonly anyOf?: readonly Shape[];
  readonly oneOf?: readonly Shape[];
  readonly allOf?: readonly Shape[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly additionalProperties?: Shape | boolean;
  readonly items?: Shape | boolean;
}

interface ValibotSchema {
  readonly type: string;
  readonly literal?: unknown;
  readonly entries?: Readonly<Record<string, ValibotSchema>>;
  readonly item?: ValibotSchema;
  readonly value?: ValibotSchema;
  readonly wrapped?: ValibotSchema;
  readonly options?: readonly unknown[];
}

/** Makes Zod, and with `fallback` ArkType, name the types that JSON lacks. */
const WITH_ALL_TYPES = {
  unrepresentable: 'any',
  override({
    zodSchema,
    jsonSchema,
  }: {
    zodSchema: { _zod: { def: { type: string } } };
    jsonSchema: object;
  }) {
    const { type } = zodSchema._zod.def;
    if (/^(date|bigint|set|map)$/.test(type)) Object.assign(jsonSchema, { type });
  },
  fallback: {
    date: () => ({ type: 'date' }),
    domain: ({ domain }: { domain: string }) => ({ type: domain }),
    default: ({ base }: { base: object }) => base,
  },
};

export function valueTypeOf(schema: ArgumentSchema): ValueType {
  const isValibot =
    schema !== true &&
    '~standard' in schema &&
    Reflect.get(schema['~standard'] as object, 'vendor') === 'valibot';
  const root: Shape = isValibot
    ? shapeOfValibot(schema as unknown as ValibotSchema)
    : jsonSchemaOf(schema, 'input', WITH_ALL_TYPES);
  let parts = 0;
  const typeOf = (shape: Shape | boolean | undefined, refs: readonly string[], depth: number): ValueType => {
    if (typeof shape !== 'object' || depth > MAX_DEPTH || ++parts > MAX_PARTS) return UNKNOWN;
    const inner = (part: Shape | boolean | undefined): ValueType => typeOf(part, refs, depth + 1);
    const { $ref, anyOf = shape.oneOf, allOf = [] } = shape;
    const rules = [
      ownType(shape, inner),
      $ref === undefined || refs.includes($ref)
        ? UNKNOWN
        : typeOf(resolved(root, $ref), [...refs, $ref], depth),
      anyOf === undefined ? UNKNOWN : union(anyOf.map(inner)),
      ...allOf.map(inner),
    ];
    return rules.reduce(intersection);
  };
  return typeOf(root, [], 0);
}

function ownType(shape: Shape, inner: (part: Shape | boolean | undefined) => ValueType): ValueType {
  const { properties, required = [], items = shape.additionalProperties } = shape;
  const values = 'const' in shape ? [shape.const] : shape.enum;
  const names = values?.map(nameOfLiteral) ?? (shape.type === undefined ? undefined : [shape.type].flat());
  const types = names?.map((name) => (name === 'integer' ? 'number' : name));
  const fields = Object.entries(properties ?? {}).map(([name, field]): [string, ValueType] => [
    name,
    { ...inner(field), isOptional: !required.includes(name) || field.default !== undefined },
  ]);
  return {
    types: types && shape.nullable === true ? [...types, 'null'] : types,
    fields: properties && new Map(fields),
    // These keywords give some items another type.
    items:
      typeof items === 'object' && !('prefixItems' in shape || 'patternProperties' in shape)
        ? inner(items)
        : undefined,
  };
}

function nameOfLiteral(value: unknown): string {
  if (typeof value === 'string') return 'enum';
  return value === null ? 'null' : typeof value;
}

function resolved(root: Shape, ref: string): Shape | undefined {
  const [base, ...path] = ref.split('/');
  if (base !== '#') return undefined;
  return path.reduce<Shape | undefined>((part, name) => Reflect.get(Object(part), name) as Shape, root);
}

function union(branches: readonly ValueType[]): ValueType {
  if (branches.some(({ types }) => types === undefined)) return UNKNOWN;
  const objects = branches.filter(({ types }) => types!.includes('object'));
  const names = new Set(objects.flatMap(({ fields }) => [...(fields?.keys() ?? [])]));
  const fieldOf = (name: string): [string, ValueType] => {
    // A record, or an object without declared fields, can have any field.
    const found = objects.flatMap(
      ({ fields, items }) => fields?.get(name) ?? items ?? (fields ? [] : UNKNOWN),
    );
    const isOptional = objects.some(({ fields }) => fields?.get(name)?.isOptional ?? true);
    return [name, { ...union(found), isOptional }];
  };
  const items = branches
    .filter(({ types }) => types!.includes('array') || types!.includes('object'))
    .map((branch) => branch.items ?? UNKNOWN);
  return {
    types: [...new Set(branches.flatMap(({ types }) => types!))],
    fields: names.size > 0 ? new Map([...names].map(fieldOf)) : undefined,
    items: items.length > 0 ? union(items) : undefined,
  };
}

/** A value has to satisfy both rules, so the types of either one are enough to convert it. */
function intersection(a: ValueType, b: ValueType): ValueType {
  return {
    types: a.types ?? b.types,
    fields: a.fields && b.fields ? new Map([...b.fields, ...a.fields]) : (a.fields ?? b.fields),
    items: a.items ?? b.items,
  };
}

/** Valibot has no JSON Schema of its own. */
function shapeOfValibot({ type, literal, entries, item, value, wrapped, options }: ValibotSchema): Shape {
  if (wrapped !== undefined)
    return { anyOf: [shapeOfValibot(wrapped), ...(/^null(able|ish)$/.test(type) ? [{ type: 'null' }] : [])] };
  if (entries !== undefined) {
    const fields = Object.entries(entries);
    return {
      type: 'object',
      properties: Object.fromEntries(fields.map(([name, field]) => [name, shapeOfValibot(field)])),
      required: fields.flatMap(([name, field]) =>
        /^((exact_)?optional|nullish)$/.test(field.type) ? [] : name,
      ),
    };
  }
  const branches = (): Shape[] => (options as ValibotSchema[]).map(shapeOfValibot);
  if (type === 'union' || type === 'variant') return { anyOf: branches() };
  if (type === 'intersect') return { allOf: branches() };
  if (type === 'picklist' || type === 'enum') return { enum: options! };
  if (type === 'literal') return { const: literal };
  if (type === 'array') return { type, items: shapeOfValibot(item!) };
  if (type === 'record') return { type: 'object', additionalProperties: shapeOfValibot(value!) };
  return /^(string|number|boolean|bigint|date|null|set|map)$/.test(type) ? { type } : {};
}
