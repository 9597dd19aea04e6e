import type { Ajv2020, ErrorObject } from 'ajv/dist/2020.js';
import { type Field, Fault, bytesOf, field } from './codec/field.js';
import { createAjv, precompiled } from './plugin/schema-validators.js';
import { invalidArgument } from './portable/invalid-argument.js';

/**
 * Creates a field that encodes its value as JSON text in UTF-8. Use it for the values of tables, and for engines whose
 * clients are not written in C. The field takes all remaining bytes of the message.
 * @param schema a JSON Schema (draft 2020-12) that values must match. It is compiled once, during this call. By
 * default, any JSON value is accepted.
 * @param validators the URL of a file that may contain the schema in precompiled form, which avoids loading ajv
 * @throws Error if the schema is invalid. Encoding throws a TypeError for a value that JSON cannot represent.
 */
export function json<T = unknown>(schema?: object, validators?: URL): Field<T> {
  const violation = schema === undefined ? undefined : compile(schema, validators);
  return field<T>({
    align: 1,
    least: 0,
    extent: 'rest',
    size: (value) => Buffer.byteLength(text(value)),
    check(value) {
      try {
        const written = text(value, lossless);
        // The schema applies to what a reader gets: a Date, for example, is a string by then.
        return violation?.(JSON.parse(written));
      } catch (error) {
        return new Fault((error as Error).message);
      }
    },
    encode(value, into, offset) {
      const encoded = Buffer.from(text(value));
      bytesOf(into).set(encoded, offset);
      return offset + encoded.length;
    },
    read(from, at, end) {
      try {
        const bytes = new Uint8Array(from.buffer, from.byteOffset + at, end - at);
        const value: unknown = JSON.parse(utf8.decode(bytes));
        return violation?.(value) ?? (value as T);
      } catch (error) {
        return new Fault(`not JSON: ${(error as Error).message}`);
      }
    },
  });
}

/** Checks schemas. All fields share it: its first check compiles the schema of schemas, which takes long. */
let schemas: Ajv2020 | undefined;
const utf8 = new TextDecoder('utf-8', { fatal: true });

function compile(schema: object, validators?: URL): (value: unknown) => Fault | undefined {
  const options = { validateSchema: false };
  let validate = validators && precompiled(validators, schema, options);
  if (validate === undefined) {
    schemas ??= createAjv();
    void schemas.validateSchema(schema, true);
    validate = createAjv(options).compile(schema);
  }
  return (value) => (validate(value) ? undefined : new Fault(textOf(validate.errors ?? [])));
}

/** A replacer that throws for what `JSON.stringify` would silently turn into null or an empty object. */
function lossless(this: unknown, key: string, value: unknown): unknown {
  const loss = lossOf(value, Array.isArray(this));
  if (loss === undefined) return value;
  throw invalidArgument(`JSON cannot hold ${loss}${key === '' ? '' : ` (at ${JSON.stringify(key)})`}`);
}

function lossOf(value: unknown, inArray: boolean): string | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
  if (value instanceof Map || value instanceof Set || value instanceof Promise || ArrayBuffer.isView(value))
    return `a ${value.constructor.name}`;
  const omitted = value === undefined || typeof value === 'function' || typeof value === 'symbol';
  return omitted && inArray ? typeof value : undefined;
}

function textOf(errors: readonly ErrorObject[]): string {
  return errors.map(({ instancePath, message }) => `value${instancePath} ${message}`).join(', ');
}

function text(value: unknown, replacer?: typeof lossless): string {
  const encoded = JSON.stringify(value, replacer) as string | undefined;
  if (encoded === undefined) throw invalidArgument('JSON cannot hold this value');
  return encoded;
}
