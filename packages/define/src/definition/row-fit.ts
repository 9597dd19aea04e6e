import { createHash } from 'node:crypto';
import { attempt } from '@coterie/contract';
import { constantDefaults, type Default } from './defaults.js';
import { isPlainObject } from './structure.js';
import { jsonSchemaOf } from './schemas.js';
import type { ArgumentSchema } from './spec.js';
import type { RowMigration } from './table.js';
import { compilableCopy } from './typebox.js';

const DIGEST_CHARS = 12;
/** Rewording these changes no rule. */
const ANNOTATIONS = new Set(['title', 'description', 'examples', '$comment', 'message']);
/** The keys of these objects are the names of fields. */
const FIELD_MAPS = new Set(['properties', 'entries', 'shape']);

/** What a table demands of its stored rows. */
export interface RowFit {
  /** Equal in all code that demands the same, as far as the schema's library reveals its rules. */
  readonly digest: string;
  readonly defaults: readonly Default[];
}

interface ZodPart {
  readonly _zod: { readonly def: { readonly fn?: unknown; readonly checks?: readonly ZodPart[] } };
}

/** Returns undefined if the table accepts any row. */
export function fitOf(
  schema: ArgumentSchema,
  key: readonly string[] | undefined,
  migrations: readonly RowMigration[],
): RowFit | undefined {
  if (schema === true && key === undefined) return undefined;
  const defaults = constantDefaults(schema);
  const rules = [rulesOf(schema), defaults.map(({ path }) => path), key, migrations.map(({ up }) => up)];
  return {
    digest: createHash('sha256').update(textOf(rules)).digest('base64').slice(0, DIGEST_CHARS),
    defaults,
  };
}

function rulesOf(schema: ArgumentSchema): unknown {
  if (schema === true) return schema;
  if (!('~standard' in schema)) return compilableCopy(schema);
  const { jsonSchema } = schema['~standard'] as { readonly jsonSchema?: { input(options: object): unknown } };
  // Without a JSON Schema, the object itself is the only evidence. Valibot and Zod Mini keep their rules there.
  if (jsonSchema === undefined) return schema;
  // A JSON Schema omits the functions of Zod's `refine`.
  const refinements: unknown[] = [];
  const override = ({ zodSchema }: { zodSchema: ZodPart }): void => {
    for (const { _zod } of zodSchema._zod.def.checks ?? []) if (_zod.def.fn) refinements.push(_zod.def.fn);
  };
  attempt(() =>
    jsonSchema.input({ target: 'draft-2020-12', libraryOptions: { unrepresentable: 'any', override } }),
  );
  return [jsonSchemaOf(schema), refinements];
}

/**
 * Leaves out the values of defaults, which may differ from one process to the next, and the contents of instances of
 * classes, which may be caches.
 */
function textOf(value: unknown, hasFieldNames = false, above: readonly unknown[] = []): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value !== 'object' || value === null || value instanceof RegExp) return String(value);
  if (above.includes(value)) return 'cycle';
  const inner = [...above, value];
  if (Array.isArray(value)) return `[${value.map((item) => textOf(item, false, inner)).join()}]`;
  if (!isPlainObject(value))
    return '_zod' in value ? textOf((value as ZodPart)._zod.def, false, inner) : 'instance';
  const fieldText = (key: string): string | [] => {
    if (hasFieldNames) return key + textOf(value[key], false, inner);
    if (ANNOTATIONS.has(key) || /^~(standard|run)$/.test(key)) return [];
    if (key === 'default' || key === 'defaultValue') return key + typeof value[key];
    return key + textOf(value[key], FIELD_MAPS.has(key), inner);
  };
  return `{${Object.getOwnPropertyNames(value).sort().flatMap(fieldText).join()}}`;
}
