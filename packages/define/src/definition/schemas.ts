import { attempt } from '@coterie/contract';
import type { ArgumentSchema, EngineDescription } from './spec.js';
import { declaredFields } from './declared-fields.js';
import { droppedField } from './dropped-fields.js';
import { compileSchema } from './json-schemas.js';
import { privateCopy } from './private-copy.js';
import { schemaGraph } from './schema-graph.js';
import { toPlainJson } from '../wire/plain-json.js';

/**
 * Validates a value, and returns what the handler gets.
 * @throws Error if the value is invalid
 */
type Check = (value: unknown) => unknown;

/** The part of https://standardschema.dev that is needed here. */
interface Standard {
  validate(
    value: unknown,
  ): { readonly value?: unknown; readonly issues?: readonly Issue[] } | Promise<unknown>;
}
/** The JSON Schema extension of Standard Schema, which Zod and ArkType implement. */
interface StandardJson {
  readonly jsonSchema?: {
    input(options: { readonly target: string; readonly libraryOptions?: object }): object;
  };
}
interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
}

const DATE = { type: 'string', format: 'date-time' };
const SENT_AS: Readonly<Record<string, object>> = {
  date: DATE,
  bigint: { type: 'string' },
  set: { type: 'array' },
  map: { type: 'array' },
};
/**
 * Makes Zod, and with `fallback` ArkType, describe the types that JSON lacks, where they would refuse the whole schema.
 */
const AS_HTTP_SENDS = {
  unrepresentable: 'any',
  override: ({
    zodSchema,
    jsonSchema,
  }: {
    zodSchema: { _zod: { def: { type: string } } };
    jsonSchema: object;
  }) => Object.assign(jsonSchema, SENT_AS[zodSchema._zod.def.type]),
  fallback: { date: () => DATE, default: ({ base }: { base: object }) => base },
};

/** @param lossless whether to refuse an argument from which its schema would drop a field */
export type ArgumentCheck = (args: unknown[], lossless: boolean) => unknown[];

/**
 * Validates a result, and returns what the caller receives. An end user receives only what the schema declares.
 * @throws TypeError if the result is invalid
 */
export type ResultCheck = (result: unknown, isForUser: boolean) => unknown;

/**
 * Compiles a schema for each argument into a function that returns the arguments, or throws.
 * @throws Error for an invalid schema
 */
export function argumentCheck(schemas: readonly ArgumentSchema[] | true): ArgumentCheck {
  if (schemas === true) return (args) => args;
  // Arguments have just been parsed, and the handler receives only the schema's output.
  const checks = schemas.map(inPlaceCheck);
  return (args, lossless) => {
    if (args.length > checks.length)
      throw new TypeError(`${args.length} arguments, for ${checks.length} at most`);
    return checks.map((check, at) => {
      try {
        const value = check(args[at]);
        const dropped = lossless ? droppedField(args[at], value, check) : undefined;
        if (dropped !== undefined) throw new TypeError(`${dropped} is unknown to the schema on this node`);
        return value;
      } catch (error) {
        throw new TypeError(`argument ${at + 1}: ${(error as Error).message}`, { cause: error });
      }
    });
  };
}

/**
 * A JSON Schema validates the result as HTTP would send it, and a Standard Schema the value itself.
 * @param isExposed whether end users can make the call
 * @throws Error for an invalid schema
 */
export function resultCheck(schema: ArgumentSchema, isExposed: boolean): ResultCheck {
  const check = checkOf(schema);
  const fit = (value: unknown): unknown => {
    try {
      return check(value);
    } catch (cause) {
      throw new TypeError(`the result does not fit "returns": ${(cause as Error).message}`, { cause });
    }
  };
  if (schema === true || '~standard' in schema)
    return (result, isForUser) => {
      const output = fit(result);
      return isForUser ? output : result;
    };
  const graph = isExposed ? [schemaGraph(schema)] : [];
  return (result, isForUser) => {
    const json = fit(JSON.parse(toPlainJson(result)));
    return isForUser ? declaredFields(result, json, graph) : result;
  };
}

type Declared<T> = Readonly<Record<string, T | undefined>> | undefined;

/** Converts the `schemas` and `returns` of a definition to the JSON Schemas of its description. */
export function jsonSchemasOf(spec: {
  readonly schemas?: Declared<readonly ArgumentSchema[] | true>;
  readonly returns?: Declared<ArgumentSchema>;
}): Pick<EngineDescription, 'argumentSchemas' | 'requiredArguments' | 'resultSchemas'> {
  const lists = Object.entries(spec.schemas ?? {}).flatMap(([name, list]) =>
    list === true ? [] : [[name, list!] as const],
  );
  const required = lists.map(([name, list]) => [name, list.findLastIndex((one) => !isOptional(one)) + 1]);
  const args = lists.map(([name, list]) => [name, list.map(jsonSchemaOf)]);
  const results = Object.entries(spec.returns ?? {}).map(([name, one]) => [name, resultSchemaOf(one!)]);
  return {
    ...(args.length > 0 && {
      argumentSchemas: Object.fromEntries(args),
      requiredArguments: Object.fromEntries(required),
    }),
    ...(results.length > 0 && { resultSchemas: Object.fromEntries(results) }),
  };
}

/** Returns the empty schema, which accepts anything, if the schema's library cannot convert it. */
export function jsonSchemaOf(schema: ArgumentSchema): object {
  if (schema === true) return {};
  if (!('~standard' in schema)) return schema;
  const { jsonSchema } = schema['~standard'] as StandardJson;
  const target = 'draft-2020-12';
  return (
    attempt(() => jsonSchema?.input({ target })) ??
    attempt(() => jsonSchema?.input({ target, libraryOptions: AS_HTTP_SENDS })) ??
    {}
  );
}

function isOptional(schema: ArgumentSchema): boolean {
  return attempt(() => (checkOf(schema)(undefined), true)) === true;
}

/** Like {@link jsonSchemaOf}, but an optional result may be null, because JSON has no undefined. */
function resultSchemaOf(schema: ArgumentSchema): object {
  const json = jsonSchemaOf(schema);
  if (json === schema || !isOptional(schema)) return json;
  const { $defs, $schema: _, ...rest } = json as Record<string, unknown>;
  return { anyOf: [rest, { type: 'null' }], ...($defs !== undefined && { $defs }) };
}

/** Returns a check that never changes its argument, which may be a row that the transaction is about to save. */
export function checkOf(schema: ArgumentSchema): Check {
  const check = inPlaceCheck(schema);
  return schema !== true && '~standard' in schema ? (value) => check(privateCopy(value)) : check;
}

function inPlaceCheck(schema: ArgumentSchema): Check {
  if (schema === true) return (value) => value;
  return '~standard' in schema ? standardCheck(schema['~standard'] as Standard) : jsonCheck(schema);
}

function standardCheck(schema: Standard): Check {
  return (value) => {
    const result = schema.validate(value);
    if (result instanceof Promise) {
      result.catch(() => undefined);
      throw new TypeError('its schema is asynchronous');
    }
    if (result.issues === undefined) return result.value;
    const { message = 'invalid', path = [] } = result.issues[0] ?? {};
    const keys = path.map((step) => `/${String(typeof step === 'object' ? step.key : step)}`).join('');
    throw new TypeError(`${keys} ${message}`.trimStart());
  };
}

function jsonCheck(schema: object): Check {
  const validate = compileSchema(schema);
  const fallback: unknown = Reflect.get(schema, 'default');
  return (value) => {
    if (value === undefined && fallback !== undefined) return structuredClone(fallback);
    if (validate(value)) return value;
    const { instancePath = '', message = 'invalid' } = validate.errors?.[0] ?? {};
    throw new TypeError(`${instancePath} ${message}`.trimStart());
  };
}
