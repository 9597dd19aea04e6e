import { createRequire } from 'node:module';
import type { Ajv, Options, ValidateFunction } from 'ajv';
import { addOwnKeywords } from './schema-keywords.js';
import { compilableCopy } from './typebox.js';

/** The module of ajv for each dialect. */
const DIALECTS = { latest: 'ajv/dist/2020.js', draft2019: 'ajv/dist/2019.js', draft7: 'ajv' } as const;
type Dialect = keyof typeof DIALECTS;

/**
 * OpenAPI and editors add these, and `x-…`. Other unknown keywords are refused, because a misspelt one would check
 * nothing.
 */
const ANNOTATIONS = ['example', 'externalDocs', 'xml', 'discriminator', 'markdownDescription'];

const LABEL = String.raw`[\p{L}\p{N}\p{M}]([\p{L}\p{N}\p{M}-]{0,61}[\p{L}\p{N}\p{M}])?`;
const IDN_HOSTNAME = new RegExp(String.raw`^(?=.{1,253}$)${LABEL}(\.${LABEL})*\.?$`, 'u');
const NON_ASCII = /[\u{a0}-\u{10ffff}]/gu;

const compilers = new Map<Dialect, Ajv>();

/** Compiles an author's JSON Schema in the dialect that it names. @throws Error for an invalid one */
export function compileSchema(given: object): ValidateFunction {
  const validate = inDialect(compilableCopy(given), (dialect, schema) => {
    const shared = compilers.get(dialect) ?? createCompiler(dialect);
    compilers.set(dialect, shared);
    if (!JSON.stringify(schema).includes('"$id":')) return withExtensions(shared, schema).compile(schema);
    // A reference needs its `$id` to be registered, but different schemas may use the same one.
    void shared.validateSchema(schema, true);
    const own = createCompiler(dialect, { validateSchema: false, addUsedSchema: true });
    return withExtensions(own, schema).compile(schema);
  });
  // Its result would be a promise, which counts as true for every value.
  if ('$async' in validate) throw new TypeError('a schema must be synchronous, so remove "$async"');
  return validate;
}

/** Compiles a schema that {@link compileSchema} has accepted into a slower validator, which reports all errors. */
export function compileForAllErrors(given: object): ValidateFunction {
  const options = { validateSchema: false, addUsedSchema: true, allErrors: true };
  return inDialect(compilableCopy(given), (dialect, schema) =>
    withExtensions(createCompiler(dialect, options), schema).compile(schema),
  );
}

export interface SubschemaFinder {
  /** Returns the validator of the subschema with this URI. */
  readonly find: (uri: string) => ValidateFunction | undefined;
  readonly resolve: (base: string, reference: string) => string;
}

/** Gives access to the parts of a schema that {@link compileSchema} has accepted. */
export function subschemaFinder(root: { readonly $id: string }): SubschemaFinder {
  let own: Ajv | undefined;
  // Different schemas may use the same `$id`, so each needs its own instance. Most schemas never ask for it.
  const ajv = (): Ajv =>
    (own ??= inDialect(root, (dialect, schema) => {
      const created = withExtensions(createCompiler(dialect, { validateSchema: false }), schema);
      created.addSchema(schema).getSchema(root.$id);
      return created;
    }));
  return {
    find: (uri) => ajv().getSchema(uri),
    resolve: (base, reference) => (base === '' ? reference : ajv().opts.uriResolver.resolve(base, reference)),
  };
}

function inDialect<T>(given: object, compile: (dialect: Dialect, schema: object) => T): T {
  const { $schema, ...schema } = given as { readonly $schema?: unknown };
  if ($schema !== undefined) return compile(dialectOf(String($schema)), schema);
  try {
    return compile('latest', schema);
  } catch (error) {
    // Generators such as TypeBox write the tuples of draft 7 without naming it.
    if (!JSON.stringify(schema).includes('"items":[')) throw error;
    return compile('draft7', schema);
  }
}

function dialectOf(uri: string): Dialect {
  if (/draft-0[67]/.test(uri)) return 'draft7';
  if (uri.includes('2019-09')) return 'draft2019';
  if (uri.includes('2020-12')) return 'latest';
  throw new TypeError(`the schema's dialect ${uri} is none of draft 6, 7, 2019-09 and 2020-12`);
}

function withExtensions(ajv: Ajv, schema: object): Ajv {
  for (const [, keyword] of JSON.stringify(schema).matchAll(/"(x-[\w$:-]+)":/g))
    if (ajv.RULES.keywords[keyword!] !== true) ajv.addKeyword(keyword!);
  return ajv;
}

/** Loading ajv takes long, so only engines with JSON Schemas pay for it. */
function createCompiler(dialect: Dialect, options: Options = {}): Ajv {
  const require = createRequire(import.meta.url);
  const { default: Compiler } = require(DIALECTS[dialect]) as { default: typeof Ajv };
  const ajv = new Compiler({
    strictTypes: false,
    strictTuples: false,
    addUsedSchema: false,
    passContext: true,
    verbose: true,
    ...options,
  });
  addOwnKeywords(ajv, require('ajv') as typeof import('ajv'));
  (require('ajv-formats') as (ajv: Ajv) => void)(ajv);
  // ajv-formats lacks the international formats, which allow any letter where the others allow one of ASCII.
  for (const [name, ascii] of Object.entries({
    iri: 'uri',
    'iri-reference': 'uri-reference',
    'idn-email': 'email',
  })) {
    const format = ajv.formats[ascii] as RegExp | ((text: string) => boolean);
    const test = format instanceof RegExp ? (text: string) => format.test(text) : format;
    ajv.addFormat(name, (text) => test(text.replaceAll(NON_ASCII, 'a')));
  }
  ajv.addFormat('idn-hostname', IDN_HOSTNAME);
  for (const keyword of ANNOTATIONS) if (ajv.RULES.keywords[keyword] !== true) ajv.addKeyword(keyword);
  return ajv;
}
