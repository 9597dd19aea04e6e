/*
 * A table stores a row as it is, and checks it at once. So a schema that is asynchronous, or that returns another type
 * than it accepts, admits no row.
 */
import { types } from 'node:util';
import { MismatchError } from './schema-errors.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';
import { valibotLayers } from './valibot.js';
import { checkOf, type Check } from './value-check.js';

const ADVICE =
  'a table converts nothing: convert the value in "schemas", and give the table the resulting type';

interface Shape {
  type?: string | readonly string[];
  anyOf?: readonly Shape[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly items?: Shape;
}
/** What a schema accepts at one place of a row, and what it returns. */
type Sides = readonly [input: Shape | undefined, output: Shape | undefined];

interface ZodSchema {
  readonly _zod: {
    readonly def: { readonly type: string; readonly coerce?: boolean; readonly in?: ZodSchema };
  };
}

/** Makes Zod and ArkType name the types that JSON lacks, and no type where Zod accepts more than it would say. */
const TRUE_TYPES = {
  unrepresentable: 'any',
  override({ zodSchema, jsonSchema }: { zodSchema: ZodSchema; jsonSchema: Shape }): void {
    const { type } = zodSchema._zod.def;
    if (/^(date|bigint|set|map)$/.test(type)) jsonSchema.type = type;
    if (!acceptsAnyType(zodSchema)) return;
    delete jsonSchema.type;
    delete jsonSchema.anyOf;
  },
  fallback: { date: () => ({ type: 'date' }), default: ({ base }: { base: object }) => base },
};

function acceptsAnyType({ _zod: { def } }: ZodSchema): boolean {
  if (def.in !== undefined) return acceptsAnyType(def.in);
  return def.coerce === true || def.type === 'catch' || def.type === 'transform';
}

/**
 * Like {@link checkOf}, for the rows of a table.
 * @throws TypeError if the schema is known to admit no row
 */
export function storableCheck(schema: ArgumentSchema): Check {
  const check = checkOf(schema);
  if (schema === true || !('~standard' in schema)) return check;
  const { validate, vendor } = schema['~standard'] as { validate: unknown; vendor?: string };
  if (types.isAsyncFunction(validate) || (vendor === 'valibot' && Reflect.get(schema, 'async') === true))
    throw new TypeError(
      `${vendor} validates it asynchronously, but a command cannot wait: use a synchronous schema, such as one of Zod`,
    );
  const sides: Sides = [
    jsonSchemaOf(schema, 'input', TRUE_TYPES),
    jsonSchemaOf(schema, 'output', TRUE_TYPES),
  ];
  refuseConversions(sides, '');
  return (row) => {
    try {
      return check(row);
    } catch (cause) {
      // The compiler demands the transform's output, so "expected string" alone would mislead.
      if (!(cause instanceof MismatchError && isTransformed(schema, sides, cause.path))) throw cause;
      throw new TypeError(`${cause.message}. The schema transforms this value, but ${ADVICE}`, { cause });
    }
  };
}

function refuseConversions([input, output]: Sides, path: string): void {
  const [from, to] = [typesOf(input), typesOf(output)];
  if (from === undefined || to === undefined) return;
  if (!from.some((type) => to.includes(type)))
    throw new TypeError(
      `it converts ${path || 'the row'} from ${from.join(' or ')} to ${to.join(' or ')}, but ${ADVICE}`,
    );
  for (const key of input!.required ?? [])
    refuseConversions([input!.properties?.[key], output!.properties?.[key]], `${path}/${key}`);
}

function isTransformed(schema: object, sides: Sides, path: readonly string[]): boolean {
  const [from, to] = sides.map((side) =>
    typesOf(path.reduce((part, key) => part?.properties?.[key] ?? part?.items, side)),
  );
  if (from !== undefined) return to === undefined || to.some((type) => !from.includes(type));
  return valibotLayers(schema, path).some(({ pipe = [] }) =>
    pipe.some(
      ({ kind, type }) =>
        kind === 'transformation' && /^(transform|to_(number|date|bigint|boolean|string))$/.test(type),
    ),
  );
}

/** Returns undefined if the types are not known. */
function typesOf(shape: Shape | undefined): string[] | undefined {
  if (shape?.type !== undefined)
    return [shape.type].flat().map((type) => (type === 'integer' ? 'number' : type));
  const branches = shape?.anyOf?.map(typesOf);
  return branches?.every((each) => each !== undefined) === true ? (branches.flat() as string[]) : undefined;
}
