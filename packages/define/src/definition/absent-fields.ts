import type { JsonSchema } from './schema-graph.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';

const COMPOSING = [
  '$ref',
  'allOf',
  'anyOf',
  'oneOf',
  'if',
  'dependentSchemas',
  'dependencies',
  'unevaluatedProperties',
];

/** Returns the test for whether a schema admits no row with a field. It is false wherever that is uncertain. */
export function absentFields(schema: ArgumentSchema): (name: string) => boolean {
  // Converting a schema takes time, and most tables are never asked.
  let known: object | false | undefined;
  return (name) => (known ??= allFieldsOf(schema) ?? false) !== false && !Object.hasOwn(known, name);
}

function allFieldsOf(schema: ArgumentSchema): object | undefined {
  const { properties, additionalProperties, patternProperties, ...others } = jsonSchemaOf(
    schema,
  ) as JsonSchema;
  const isOpen = additionalProperties || patternProperties || COMPOSING.some((key) => key in others);
  return isOpen ? undefined : (properties ?? valibotEntries(schema));
}

/** Valibot has no JSON Schema. */
function valibotEntries(schema: ArgumentSchema): object | undefined {
  const { kind, type, entries } = schema as { kind?: string; type?: string; entries?: object };
  return kind === 'schema' && (type === 'object' || type === 'strict_object') ? entries : undefined;
}
