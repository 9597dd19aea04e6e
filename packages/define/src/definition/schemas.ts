import { attempt } from '@coterie/contract';
import type { ArgumentSchema, EngineDescription } from './spec.js';
import { declaredFields } from './declared-fields.js';
import { droppedField } from './dropped-fields.js';
import { checkOf, inPlaceCheck } from './value-check.js';
import { RefinementError } from './schema-errors.js';
import { schemaGraph } from './schema-graph.js';
import { toPlainJson } from '../wire/plain-json.js';

export { checkOf };

/** The JSON Schema extension of Standard Schema, which Zod and ArkType implement. */
interface StandardJson {
  readonly jsonSchema?: Readonly<
    Record<Side, (options: { readonly target: string; readonly libraryOptions?: object }) => object>
  >;
}
/** What a schema accepts, or what it returns. */
type Side = 'input' | 'output';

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

/** The keywords that a value can violate by losing a field which no schema requires. */
const COUNTS_FIELDS = /"(minProperties|uniqueItems|not|oneOf|if|maxContains)":/;

/**
 * @param lossless whether to refuse an argument from which its schema would drop a field
 * @param purpose `user` for the call of an end user, and `replica` if every member checks the call
 */
export type ArgumentCheck = (args: unknown[], lossless: boolean, purpose?: 'user' | 'replica') => unknown[];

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
  return (args, lossless, purpose) => {
    if (args.length > checks.length)
      throw new TypeError(`${args.length} arguments, for ${checks.length} at most`);
    return checks.map((check, at) => {
      try {
        const value = check(args[at], { isReplica: purpose === 'replica' });
        const dropped = lossless ? droppedField(args[at], value, check) : undefined;
        if (dropped !== undefined) throw new TypeError(`${dropped} is unknown to the schema on this node`);
        return value;
      } catch (error) {
        const isHidden = purpose === 'user' && error instanceof RefinementError;
        const reason = isHidden ? RefinementError.SUMMARY : (error as Error).message;
        throw new TypeError(`argument ${at + 1}: ${reason}`, { cause: error });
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
  const fit = (value: unknown, original: unknown, title = 'the result'): unknown => {
    try {
      return check(value, { original });
    } catch (cause) {
      throw new TypeError(`${title} does not fit "returns": ${(cause as Error).message}`, { cause });
    }
  };
  if (schema === true || '~standard' in schema)
    return (result, isForUser) => {
      const output = fit(result, result);
      return isForUser ? output : result;
    };
  const graph = isExposed ? [schemaGraph(schema)] : [];
  const countsFields = COUNTS_FIELDS.test(JSON.stringify(schema));
  return (result, isForUser) => {
    const text = toPlainJson(result);
    const json = fit(JSON.parse(text), result);
    if (!isForUser) return result;
    const shown = declaredFields(result, json, graph);
    const shownText = countsFields ? toPlainJson(shown) : text;
    if (shownText !== text) fit(JSON.parse(shownText), shown, 'without its undeclared fields, the result');
    return shown;
  };
}

type Declared<T> = Readonly<Record<string, T | undefined>> | undefined;

/** Converts the `schemas` and `returns` of a definition to the JSON Schemas of its description. */
export function jsonSchemasOf(spec: {
  readonly schemas?: Declared<readonly ArgumentSchema[] | true>;
  readonly returns?: Declared<ArgumentSchema>;
  readonly expose?: { readonly calls?: readonly string[] };
}): Pick<EngineDescription, 'argumentSchemas' | 'requiredArguments' | 'resultSchemas' | 'userResultSchemas'> {
  const lists = Object.entries(spec.schemas ?? {}).flatMap(([name, list]) =>
    list === true ? [] : [[name, list!] as const],
  );
  const required = lists.map(([name, list]) => [name, list.findLastIndex((one) => !isOptional(one)) + 1]);
  const args = lists.map(([name, list]) => [name, list.map((one) => jsonSchemaOf(one))]);
  const returns = Object.entries(spec.returns ?? {});
  const results = returns.map(([name, one]) => [name, resultSchemaOf(one!, 'input')]);
  const outputs = returns
    .filter(([name, one]) => spec.expose?.calls?.includes(name) === true && '~standard' in Object(one))
    .map(([name, one]) => [name, resultSchemaOf(one!, 'output')]);
  return {
    ...(args.length > 0 && {
      argumentSchemas: Object.fromEntries(args),
      requiredArguments: Object.fromEntries(required),
    }),
    ...(results.length > 0 && { resultSchemas: Object.fromEntries(results) }),
    ...(outputs.length > 0 && { userResultSchemas: Object.fromEntries(outputs) }),
  };
}

/** Returns the empty schema, which accepts anything, if the schema's library cannot convert it. */
export function jsonSchemaOf(
  schema: ArgumentSchema,
  side: Side = 'input',
  libraryOptions: object = AS_HTTP_SENDS,
): object {
  if (schema === true) return {};
  if (!('~standard' in schema)) return schema;
  const { jsonSchema } = schema['~standard'] as StandardJson;
  const target = 'draft-2020-12';
  return (
    attempt(() => jsonSchema?.[side]({ target, libraryOptions })) ??
    attempt(() => jsonSchema?.[side]({ target })) ??
    {}
  );
}

function isOptional(schema: ArgumentSchema): boolean {
  return attempt(() => (checkOf(schema)(undefined), true)) === true;
}

/** Like {@link jsonSchemaOf}, but an optional result may be null, because JSON has no undefined. */
function resultSchemaOf(schema: ArgumentSchema, side: Side): object {
  const json = jsonSchemaOf(schema, side);
  const isAbsent = (): boolean => side === 'input' || checkOf(schema)(undefined) === undefined;
  if (json === schema || !isOptional(schema) || !isAbsent()) return json;
  const { $defs, $schema: _, ...rest } = json as Record<string, unknown>;
  return { anyOf: [rest, { type: 'null' }], ...($defs !== undefined && { $defs }) };
}
