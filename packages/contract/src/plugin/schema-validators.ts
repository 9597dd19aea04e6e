/**
 * Loading ajv would take a large part of a daemon's start-up time. So `scripts/build/schemas.mjs` compiles the schemas
 * of this project at build time, into a file of the package that uses them. Any other schema is compiled when it is
 * needed.
 */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { Ajv2020, Options, ValidateFunction } from 'ajv/dist/2020.js';
import { attempt } from '../diagnostics/attempt.js';

/** The exports of such a file, by the key of schema and options. */
type Validators = Readonly<Record<string, (formats: Options['formats']) => ValidateFunction>>;

/** Lazy: in a CommonJS bundle there is no `import.meta.url`, and `join` has to get far enough to say so. */
const require = (id: string): unknown => createRequire(import.meta.url)(id);

/** What {@link precompiled} has not found, by key. The build compiles these. */
export const notPrecompiled = new Map<string, { file: URL; schema: object; options: Options }>();

/** The validator that the build has written to `file` for this schema and these options, if any. */
export function precompiled<T>(file: URL, schema: object, options: Options): ValidateFunction<T> | undefined {
  const key = schemaKey(schema, options);
  const create = read(file)[key];
  if (create === undefined) notPrecompiled.set(key, { file, schema, options });
  return create?.(options.formats) as ValidateFunction<T> | undefined;
}

function schemaKey(schema: object, options: Options): string {
  return JSON.stringify([options, schema]);
}

/** Loads ajv on first use. */
export function createAjv(options?: Options): Ajv2020 {
  const ajv = require('ajv/dist/2020.js') as typeof import('ajv/dist/2020.js');
  return new ajv.Ajv2020(options);
}

function read(file: URL): Validators {
  // `tsc` alone does not write the file.
  return attempt(() => require(fileURLToPath(file)) as Validators) ?? {};
}
