import type { EngineTableOptions, IndexFields, RowMigration, TableTypes } from './table.js';

export interface IndexSchema {
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Equal for equal indexes, in any version of the code. */
  readonly signature: string;
}

/** A table as this node's code declares it. */
export interface TableSchema {
  readonly name: string;
  /** The number of its migrations. */
  readonly shape: number;
  readonly migrations: readonly RowMigration[];
  readonly indexes: readonly IndexSchema[];
}

type AnyRow = Record<string, unknown>;

/** @param demand throws unless the condition holds */
export function schemasOf(
  tables: TableTypes,
  demand: (holds: boolean, otherwise: string) => void,
): TableSchema[] {
  return Object.entries(tables).map(([name, type]) => {
    demand(
      /^[a-zA-Z]\w{0,39}$/.test(name),
      `table "${name}": a name is a letter, then up to 39 letters, digits and _`,
    );
    demand(typeof type?.options === 'object', `tables.${name} must come from table()`);
    for (const [key, value] of Object.entries(type.options))
      demand(
        /^(indexes|unique|migrations)$/.test(key) && Array.isArray(value),
        `table ${name}: "${key}" is not one of the lists indexes, unique and migrations`,
      );
    const { indexes = [], unique = [], migrations = [] } = type.options as EngineTableOptions<AnyRow>;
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
    for (const migration of migrations)
      demand(
        typeof migration?.up === 'function' && typeof migration.down === 'function',
        `table ${name}: a migration needs the functions "up" and "down"`,
      );
    return { name, shape: migrations.length, migrations, indexes: all };
  });
}

function indexOf(given: IndexFields<AnyRow>, unique: boolean): IndexSchema {
  const fields = [given].flat();
  return { fields, unique, signature: JSON.stringify([unique, ...fields]) };
}
