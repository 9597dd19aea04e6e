import { createHash } from 'node:crypto';
import { absentFields, lacksPath } from './absent-fields.js';
import { addDefaults, coversAny } from './defaults.js';
import { expiryOf, otherTypesOf, type DeclaredExpiry } from './expiry.js';
import type { DeclaredIndex, IndexSchema } from './index-schema.js';
import { rowCheck, type RowCheck } from './row-check.js';
import { fitOf, type RowFit } from './row-fit.js';
import type { ArgumentSchema } from './spec.js';
import type { EngineTableOptions, IndexOptions, RowMigration, TableTypes } from './table.js';

const NAME = /^[a-zA-Z]\w{0,39}$/;
const NAME_RULE = 'a name is a letter, then up to 39 letters, digits and _';
const DIGEST_CHARS = 12;
const MAX_KEY_FIELDS = 8;

export type { DeclaredIndex, IndexSchema };

/** A table as this node's code declares it. */
export interface TableSchema {
  readonly name: string;
  /** The table's name in the store and in messages between members. */
  readonly storedAs: string;
  /** The stored names of all tables that this code declares. Absent for a table that only the catalog has. */
  readonly siblings?: readonly string[];
  /** The number of the table's migrations. */
  readonly shape: number;
  readonly migrations: readonly RowMigration[];
  readonly indexes: readonly DeclaredIndex[];
  /** Throws if a row does not fit the table's schema. */
  readonly check?: RowCheck | undefined;
  /** Whether the table's schema is known to admit no field of this name. */
  readonly lacksField?: ((name: string) => boolean) | undefined;
  readonly rowSchema?: ArgumentSchema | undefined;
  /** The fields whose values are the key of each row. */
  readonly key?: readonly string[] | undefined;
  readonly expiry?: DeclaredExpiry | undefined;
  /** Absent if the table accepts any row. */
  readonly fit?: RowFit | undefined;
}

type AnyRow = Record<string, unknown>;

/** @param demand throws unless the condition holds */
export function schemasOf(
  tables: TableTypes,
  demand: (holds: boolean, otherwise: string) => void,
): TableSchema[] {
  const schemas = Object.entries(tables).map(([name, type]): TableSchema => {
    demand(NAME.test(name), `table "${name}": ${NAME_RULE}`);
    demand(typeof type?.options === 'object', `tables.${name} must come from table()`);
    const { storedAs = name, ...lists } = type.options as EngineTableOptions<AnyRow>;
    demand(typeof storedAs === 'string' && NAME.test(storedAs), `"storedAs" of table ${name}: ${NAME_RULE}`);
    for (const [key, value] of Object.entries(lists))
      demand(
        /^(indexes|unique|migrations)$/.test(key) && Array.isArray(value),
        `table ${name}: "${key}" is not one of the lists indexes, unique and migrations, or storedAs`,
      );
    const { indexes = [], unique = [], migrations = [] } = lists;
    const demandHere = (holds: boolean, otherwise: string): void =>
      demand(holds, `table ${name}: ${otherwise}`);
    const all = [
      ...indexes.map((fields) => indexOf(fields, false, demandHere)),
      ...unique.map((fields) => indexOf(fields, true, demandHere)),
    ];
    const { expiry } = type;
    const isOfExpiry = ({ fields }: IndexSchema): boolean =>
      fields.length === 1 && fields[0] === expiry?.field;
    demandHere(
      expiry === undefined ||
        (typeof expiry.field === 'string' && typeof (expiry.command ?? '') === 'string'),
      '"expires" takes the name of a field, and optionally the name of an internal command',
    );
    if (expiry !== undefined && !all.some(isOfExpiry)) all.push(indexOf(expiry.field, false, demandHere));
    demand(
      new Set(all.map(({ fields }) => JSON.stringify(fields))).size === all.length,
      `table ${name} has two indexes on the same fields`,
    );
    for (const migration of migrations) {
      demand(
        typeof migration?.up === 'function' && typeof migration.down === 'function',
        `table ${name}: a migration needs the functions "up" and "down"`,
      );
      demand(Array.isArray(migration.keeps ?? []), `table ${name}: "keeps" is a list of fields`);
    }
    const key = type.keyFields;
    demandHere(
      key === undefined ||
        (key.length > 0 && key.length <= MAX_KEY_FIELDS && key.every((field) => typeof field === 'string')),
      `"key" takes the names of 1 to ${MAX_KEY_FIELDS} fields`,
    );
    let check: TableSchema['check'];
    try {
      check = type.schema && rowCheck(type.schema, [...all.flatMap(({ fields }) => fields), ...(key ?? [])]);
    } catch (error) {
      demandHere(false, `its schema is invalid: ${(error as Error).message}`);
    }
    const fit = fitOf(type.schema ?? true, key, migrations, expiry?.field);
    if (expiry !== undefined) {
      demandHere(!lacksPath(type.schema ?? true, expiry.field), `its schema lacks the field ${expiry.field}`);
      const types = otherTypesOf(type.schema ?? true, expiry);
      demandHere(
        types === undefined,
        `its schema gives ${expiry.field} the type ${types}, but the time of expiry is a Date or milliseconds since 1970`,
      );
      const ofSchema = check;
      check = (row, ...rest) => (ofSchema?.(row, ...rest), void expiryOf(expiry, row));
      try {
        // A nested default applies only to the rows that have its object.
        const names = expiry.field.split('.');
        for (const depth of names.keys()) {
          const row = names.slice(0, depth).reduceRight<object>((inner, name) => ({ [name]: inner }), {});
          addDefaults(fit!.defaults, row);
          expiryOf(expiry, row);
        }
      } catch (error) {
        demandHere(false, `the default of ${(error as Error).message}`);
      }
    }
    const declared = all.map((index) => ({
      ...declare(index, migrations),
      hasDefault: coversAny(fit?.defaults, index.fields),
    }));
    const index = declared.find(isOfExpiry)!;
    return {
      name,
      storedAs,
      shape: migrations.length,
      migrations,
      indexes: declared,
      check,
      lacksField: type.schema && absentFields(type.schema),
      rowSchema: type.schema,
      key,
      expiry: expiry && { ...expiry, index, signature: `${index.derivation} ${expiry.command ?? ''}` },
      fit,
    };
  });
  for (const schema of schemas) {
    const first = storedIn(schemas, schema.storedAs)!;
    demand(
      first === schema,
      `the tables ${first.name} and ${schema.name} are both stored as ${first.storedAs}`,
    );
  }
  const siblings = schemas.map(({ storedAs }) => storedAs);
  return schemas.map((schema) => ({ ...schema, siblings }));
}

/** Each record looks up the schemas of all tables. */
const schemasByName = new WeakMap<readonly TableSchema[], ReadonlyMap<string, TableSchema>>();

export function storedIn(schemas: readonly TableSchema[], storedAs: string): TableSchema | undefined {
  let byName = schemasByName.get(schemas);
  if (byName === undefined) {
    // Of two tables with one stored name, which a definition refuses, the first one is found.
    byName = new Map(schemas.toReversed().map((schema) => [schema.storedAs, schema]));
    schemasByName.set(schemas, byName);
  }
  return byName.get(storedAs);
}

/** The top-level fields that a table's schema, key and indexes name. */
export function namedFields({ fit, key = [], indexes }: TableSchema): string[] {
  const declared = (fit?.fields ?? []).flatMap(({ path }) => (path.length === 1 ? (path as string[]) : []));
  const paths = [...key, ...indexes.flatMap(({ fields }) => fields)];
  // With a dot, the name may be a path or a field.
  return [...new Set([...declared, ...paths.filter((path) => !path.includes('.'))])];
}

/** Whether the entries of an index follow from the stored rows, so that every node computes them. */
export function isStored(index: DeclaredIndex, oldestShape: number): boolean {
  return index.since <= oldestShape && index.nulls !== 'first' && index.hasPaths !== true;
}

function indexOf(
  given: unknown,
  unique: boolean,
  demand: (holds: boolean, otherwise: string) => void,
): IndexSchema {
  const list = [given].flat();
  const options = (
    list.length > 1 && typeof list.at(-1) === 'object' ? list.pop() : {}
  ) as Partial<IndexOptions>;
  const { nulls, ...unknown } = { ...options };
  const fields = list as string[];
  demand(
    fields.length > 0 && fields.every((field) => typeof field === 'string') && !Array.isArray(options),
    'an index is the name of a field, or a list of names',
  );
  demand(
    Object.keys(unknown).length === 0 && [undefined, 'first', 'omit'].includes(nulls),
    "the options of an index are { nulls: 'first' } or { nulls: 'omit' }",
  );
  demand(
    nulls !== 'first' || fields.length > 1,
    `the index on ${fields[0]} cannot have { nulls: 'first' }, because an index always omits the rows that lack its first field`,
  );
  const hasPaths = fields.some((field) => field.includes('.'));
  // Other entries need another signature. With `nulls: 'omit'`, an index keeps the entries that it has.
  const kind = nulls === 'first' || hasPaths ? [{ listsNulls: nulls === 'first' }] : [];
  return { fields, unique, nulls, hasPaths, signature: JSON.stringify([unique, ...fields, ...kind]) };
}

function declare(index: IndexSchema, migrations: readonly RowMigration[]): DeclaredIndex {
  const since =
    1 +
    migrations.findLastIndex(({ keeps = [] }) =>
      index.fields.some((field) => !keeps.some((kept) => `${field}.`.startsWith(`${kept}.`))),
    );
  // A corrected `up` must not use the entries of the faulty one.
  const sources = migrations.slice(0, since).map(({ up }) => String(up));
  const digest = createHash('sha256').update(JSON.stringify([index.signature, sources]));
  return { ...index, since, derivation: digest.digest('base64').slice(0, DIGEST_CHARS) };
}
