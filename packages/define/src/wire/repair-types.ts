/** The tables and internal commands of an engine, as one node has them. */
export interface EngineSchema {
  readonly tables: readonly TableDescription[];
  /** The internal commands, each with the number of its arguments before the first default. */
  readonly internal: Readonly<Record<string, number>>;
}

export interface TableDescription {
  readonly name: string;
  readonly storedAs: string;
  /** The fields of each index. */
  readonly indexes: readonly (readonly string[])[];
}

export interface TableRow {
  readonly key: unknown;
  readonly row: unknown;
  /** The number of migrations that the row has had. Absent if it has had all that the node's code has. */
  readonly shape?: number | undefined;
}

/** The rows of an import, counted by outcome. */
export interface LoadCounts {
  added: number;
  replaced: number;
  /** Rows for which the table already had an equal row. */
  unchanged: number;
  /** Rows that were skipped, because the table has a different row with that key. */
  kept: number;
}

/** What an import would do: the result of `EngineAdmin.tryLoad`. */
export interface LoadTrial extends LoadCounts {
  /** The bytes by which the data would grow. */
  readonly growthBytes: number;
  /** The values that each row would write to unique indexes: the fields, and a text that is equal for equal values. */
  readonly uniqueValues: readonly (readonly (readonly [fields: string, values: string])[])[];
}

/** All rows of a table at one moment. */
export interface TableSnapshot {
  /** The number of rows. */
  readonly size: number;
  /** False if the source may lack writes that other nodes have acknowledged, as a node without quorum may. */
  readonly isCurrent: boolean;
  /** The rows in key order, in the shapes in which they are stored. They can be iterated only once. */
  readonly batches: AsyncIterable<readonly TableRow[]>;
}
