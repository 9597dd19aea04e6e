import { createAjv, precompiled } from '@coterie/contract/internal';
import type { Ajv2020, ErrorObject, Options } from 'ajv/dist/2020.js';
import { isEndpoint, isHost } from './address.js';
import type { SectionSchema } from './configuration.js';
import { icmapTypes } from './schema.js';
import { didYouMean } from './did-you-mean.js';

/** One thing that a schema refuses. */
export interface SchemaFault {
  readonly keyword: string;
  /** Where, as a JSON pointer into the value. */
  readonly pointer: string;
  readonly data: unknown;
  /** The key that is unknown or missing; '' for other faults. */
  readonly key: string;
  /** The keys that are known there. */
  readonly known: readonly string[];
  /** What the value must be, in words: `it must be ...`. */
  readonly wanted: string;
  /** Has the schema said itself that there are no other keys than the known ones? */
  readonly isClosed: boolean;
  /** As `x-otherwise` of the schema has it. */
  readonly otherwise: unknown;
  /** As `x-icmap` of the schema has it. */
  readonly type: unknown;
}

/** Fills defaults into the value and says what the schema refuses. */
export type Validate = (value: Record<string, unknown>) => SchemaFault[];

/**
 * By the text of the schema. The compiler keeps all that it has compiled, and each load of a plugin brings a new
 * object.
 */
const compiled = new Map<string, Validate>();

/**
 * A schema, compiled once. Objects that do not say which further properties they have take none.
 * @throws Error if it is no schema.
 */
export function compileSchema(schema: SectionSchema): Validate {
  const text = JSON.stringify(schema);
  if (!compiled.has(text)) compiled.set(text, compile(closed(schema) as SectionSchema));
  return compiled.get(text)!;
}

/** The formats of addresses, as people call them. */
const formats: ReadonlyMap<string, string> = new Map([
  ['host', 'an IP address or a host name'],
  ['endpoint', 'an IP address or a host name, a colon and a port, such as 127.0.0.1:9864 or [::1]:9864'],
]);

/** Marks objects that {@link closed} has closed. */
const CLOSED_HERE = 'x-closed-here';

const options: Options = {
  allErrors: true,
  strict: true,
  useDefaults: true,
  verbose: true,
  logger: false,
  formats: { host: isHost, endpoint: isEndpoint },
  keywords: [
    { keyword: 'x-icmap', metaSchema: { enum: icmapTypes } },
    { keyword: 'x-syntax', metaSchema: { enum: ['path', 'command', 'variable'] } },
    { keyword: 'x-warn-below', schemaType: 'number' },
    { keyword: ['x-unit', 'x-unused', 'x-otherwise', 'x-account'], schemaType: 'string' },
    { keyword: ['x-caseless', 'x-secret', CLOSED_HERE], schemaType: 'boolean' },
  ],
};
const validators = new URL('validators.cjs', import.meta.url);

/** One for all schemas: each compiles the schema of schemas anew, which takes long. */
let ajv: Ajv2020 | undefined;

function compile(schema: SectionSchema): Validate {
  const check = precompiled(validators, schema, options) ?? (ajv ??= createAjv(options)).compile(schema);
  return (value) => (check(value) ? [] : faults(check.errors ?? []));
}

/**
 * A copy in which every object with `properties` refuses others, unless it says something about them; without
 * `$id`, by which two schemas could collide.
 */
function closed(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(closed);
  if (typeof schema !== 'object' || schema === null) return schema;
  const copy = Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, closed(value)]));
  if (typeof copy['$id'] === 'string') delete copy['$id'];
  const open = 'additionalProperties' in copy || 'unevaluatedProperties' in copy;
  return copy.type === 'object' && !open
    ? { ...copy, additionalProperties: false, [CLOSED_HERE]: true }
    : copy;
}

function faults(errors: readonly ErrorObject[]): SchemaFault[] {
  let found: SchemaFault[] = [];
  for (const error of errors) {
    // What each choice asks for has been listed before.
    const isChoice = error.keyword === 'anyOf' || error.keyword === 'oneOf';
    const choices = isChoice ? found.filter(({ pointer }) => pointer === error.instancePath) : [];
    found = found.filter((each) => !choices.includes(each));
    found.push(choices.length === 0 ? fault(error) : anyOf(choices, fault(error)));
  }
  return found;
}

/**
 * What none of the choices takes, in the words of all. A value of no type that fits counts as one of the wrong type.
 */
function anyOf(choices: readonly SchemaFault[], refused: SchemaFault): SchemaFault {
  const wanted = choices.map((choice) => choice.wanted.replace(/^it must (.*)\.$/, '$1')).join(' or ');
  const type = choices.find(({ keyword }) => keyword === 'type');
  return { ...(type ?? refused), wanted: `it must ${wanted}.` };
}

function fault(error: ErrorObject): SchemaFault {
  const params = error.params as Record<string, unknown>;
  const key = params.additionalProperty ?? params.unevaluatedProperty ?? params.missingProperty ?? '';
  const properties = (error.parentSchema?.properties ?? {}) as Record<string, unknown>;
  return {
    keyword: error.keyword,
    pointer: error.instancePath,
    data: error.data,
    key: String(key),
    known: Object.keys(properties),
    wanted: wanted(error),
    isClosed: error.parentSchema?.[CLOSED_HERE] !== true,
    otherwise: error.parentSchema?.['x-otherwise'],
    type: error.parentSchema?.['x-icmap'],
  };
}

function wanted({ keyword, params, parentSchema, data, message }: ErrorObject): string {
  const schema = (parentSchema ?? {}) as { minimum?: number; maximum?: number; const?: unknown };
  const range = `in the range ${schema.minimum ?? ''}..${schema.maximum ?? ''}`;
  const unit = parentSchema?.['x-unit'] === 'ms' ? ' The unit is milliseconds.' : '';
  switch (keyword) {
    case 'minimum':
    case 'maximum':
      return `it must be ${range}.${unit}`;
    case 'type':
      return `it must be ${wantedType(String(params.type), 'minimum' in schema ? ` ${range}` : '')}.${unit}`;
    case 'enum': {
      const values = (params.allowedValues as unknown[]).map(String);
      const hint = typeof data === 'string' ? didYouMean(data, values) : '';
      return `it must be one of ${values.join(', ')}.${hint}`;
    }
    case 'format':
      return `it must be ${formats.get(String(params.format)) ?? message}.`;
    case 'const':
      return `it must be ${JSON.stringify(schema.const)}.`;
    default:
      return `it ${message ?? 'is refused by its schema'}.`;
  }
}

function wantedType(type: string, range: string): string {
  if (type === 'integer') return `an integer${range}`;
  if (type === 'boolean') return 'yes or no';
  return type === 'object' || type === 'array' ? 'a section' : `a ${type}`;
}
