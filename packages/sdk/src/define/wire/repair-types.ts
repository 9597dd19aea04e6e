/** The tables and internal commands of an engine, as one node has them. */
export interface EngineSchema {
  readonly tables: readonly TableDescription[];
  /** For each internal command, the number of its arguments before the first default. */
  readonly internal: Readonly<Record<string, number>>;
}

export interface TableDescription {
  readonly name: string;
  readonly storedAs: string;
  /** The fields of each. */
  readonly indexes: readonly (readonly string[])[];
}

export interface TableRow {
  readonly key: unknown;
  readonly row: unknown;
  /** The number of migrations that the row has had. Absent: all that the node's code has. */
  readonly shape?: number | undefined;
}

/** What has become of the rows of an import. */
export interface LoadCounts {
  added: number;
  replaced: number;
  /** The table has had an equal row. */
  unchanged: number;
  /** The table has another row with that key, which stays. */
  kept: number;
}

/** What an import would do. */
export interface LoadTrial extends LoadCounts {
  readonly growthBytes: number;
  /** For each row: the unique fields that it would write, each with a text that is equal for equal values. */
  readonly uniqueValues: readonly (readonly (readonly [fields: string, values: string])[])[];
}

/** All rows of a table at one moment. */
export interface TableSnapshot {
  /** The number of its rows. */
  readonly size: number;
  /** False: the node may lack writes that other nodes have acknowledged. */
  readonly isCurrent: boolean;
  /** In the order of their keys, and in the shapes in which they are stored. It can be read once. */
  readonly batches: AsyncIterable<readonly TableRow[]>;
}
