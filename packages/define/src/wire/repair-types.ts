/** The tables and internal commands of an engine, as one node knows them. */
export interface EngineSchema {
  readonly tables: readonly TableDescription[];
  /**
   * Maps the name of each internal command to the number of its arguments. The count stops before the first argument
   * with a default value.
   */
  readonly internal: Readonly<Record<string, number>>;
}

export interface TableDescription {
  readonly name: string;
  readonly storedAs: string;
  /** The fields of each index. */
  readonly indexes: readonly (readonly string[])[];
  /** The fields that form the key, if the table declares them. */
  readonly key?: readonly string[];
}

/** What the schema of a table accepts as a row, or as a part of one. */
export interface ValueType {
  /**
   * The type names of JSON Schema, and also `date`, `bigint`, `set`, `map`, and `enum` for a choice of strings. An
   * integer counts as a `number`. Undefined if the schema accepts any type, or does not reveal which.
   */
  readonly types?: readonly string[] | undefined;
  /** Whether an object may lack this field. */
  readonly isOptional?: boolean | undefined;
  /** Whether the schema gives this field a value if an object lacks it. A node of release 0.1.11 does not say. */
  readonly hasDefault?: boolean | undefined;
  readonly fields?: ReadonlyMap<string, ValueType> | undefined;
  /** The type of the items of an array, or of the values of a record. */
  readonly items?: ValueType | undefined;
}

export interface TableRow {
  readonly key: unknown;
  readonly row: unknown;
  /**
   * The number of migrations that have been applied to the row. Absent if all migrations in the node's code have been
   * applied.
   */
  readonly shape?: number | undefined;
}

/** A stored row that does not fit the schema of its table. */
export interface UnfitRow extends TableRow {
  readonly reason: string;
}

/** The rows of an import, counted by outcome. */
export interface LoadCounts {
  added: number;
  replaced: number;
  /** The number of rows that the table already contained with the same key and an equal value. */
  unchanged: number;
  /** The number of rows that were skipped because the table contains a different row with the same key. */
  kept: number;
  /** The paths of up to 20 fields that the schema does not know, and that the rows have kept. */
  unknownFields?: readonly string[];
}

/** What an import would do: the result of `EngineAdmin.tryLoad`. */
export interface LoadTrial extends LoadCounts {
  /** The number of bytes by which the data would grow. */
  readonly growthBytes: number;
  /**
   * For each row, the values that it would write to unique indexes. Each pair contains the fields of the index and a
   * text form of the values. Equal values produce equal text.
   */
  readonly uniqueValues: readonly (readonly (readonly [fields: string, values: string])[])[];
  /** The indexes of the rows that would give up a unique value. */
  readonly releasing: readonly number[];
  /** The faults of the rows that `skipInvalid` has skipped, each with the index of its row. A row may have several. */
  readonly invalid?: readonly (readonly [at: number, reason: string])[];
}

/** All rows of a table at one moment. */
export interface TableSnapshot {
  /** The name of the table. */
  readonly name: string;
  /**
   * Present if the node applies the migrations and defaults of its code to the rows. A row with another `shape` could
   * not be migrated.
   */
  readonly declared?: {
    readonly shape: number;
    /** The top-level fields that the table's schema, key and indexes name. */
    readonly fields: readonly string[];
    /** The fields that form the key, if the table declares them. */
    readonly key?: readonly string[] | undefined;
  };
  /** The number of rows. */
  readonly size: number;
  /** False if the snapshot was taken with `stale`, and may therefore lack writes that other nodes have acknowledged. */
  readonly isCurrent: boolean;
  /**
   * The rows in key order. Without `declared`, they are as they are stored. You can iterate over the batches only once.
   */
  readonly batches: AsyncIterable<readonly TableRow[]>;
}
