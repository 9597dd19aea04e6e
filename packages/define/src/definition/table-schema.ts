import { createHash } from 'node:crypto';
import type { EngineTableOptions, IndexFields, RowMigration, TableTypes } from './table.js';

const NAME = /^[a-zA-Z]\w{0,39}$/;
const NAME_RULE = 'a name is a letter, then up to 39 letters, digits and _';
const DIGEST_CHARS = 12;

export interface IndexSchema {
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Equal for equal indexes, in any version of the code. */
  readonly signature: string;
}

export interface DeclaredIndex extends IndexSchema {
  /** The first shape in which rows have the indexed fields as this code sees them. */
  readonly since: number;
  /** A digest that is equal in all code that derives the same entries from rows of earlier shapes. */
  readonly derivation: string;
}

/** A table as this node's code declares it. */
export interface TableSchema {
  readonly name: string;
  /** The table's name in the store and in messages between members. */
  readonly storedAs: string;
  /** The number of the table's migrations. */
  readonly shape: number;
  readonly migrations: readonly RowMigration[];
  readonly indexes: readonly DeclaredIndex[];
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
    const all = [
      ...indexes.map((fields) => indexOf(fields, false)),
      ...unique.map((fields) => indexOf(fields, true)),
    ];
    for (const { fields } of all)
      demand(
        fields.length > 0 && fields.every((field) => typeof field === 'string'),
        `table ${name}: an index is the name of a field, or a list of names`,
      );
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
    const declared = all.map((index) => declare(index, migrations));
    return { name, storedAs, shape: migrations.length, migrations, indexes: declared };
  });
  for (const schema of schemas) {
    const first = storedIn(schemas, schema.storedAs)!;
    demand(
      first === schema,
      `the tables ${first.name} and ${schema.name} are both stored as ${first.storedAs}`,
    );
  }
  return schemas;
}

export function storedIn(schemas: readonly TableSchema[], storedAs: string): TableSchema | undefined {
  return schemas.find((schema) => schema.storedAs === storedAs);
}

function indexOf(given: IndexFields<AnyRow>, unique: boolean): IndexSchema {
  const fields = [given].flat();
  return { fields, unique, signature: JSON.stringify([unique, ...fields]) };
}

function declare(index: IndexSchema, migrations: readonly RowMigration[]): DeclaredIndex {
  const since =
    1 + migrations.findLastIndex(({ keeps = [] }) => index.fields.some((field) => !keeps.includes(field)));
  // A corrected `up` must not use the entries of the faulty one.
  const sources = migrations.slice(0, since).map(({ up }) => String(up));
  const digest = createHash('sha256').update(JSON.stringify([index.signature, sources]));
  return { ...index, since, derivation: digest.digest('base64').slice(0, DIGEST_CHARS) };
}
