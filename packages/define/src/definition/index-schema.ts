import type { IndexOptions } from './table.js';

export interface IndexSchema {
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Equal for equal indexes, in any version of the code. */
  readonly signature: string;
  /** These two are known only to the code that declares the index, and are not in the catalog. */
  readonly nulls?: IndexOptions['nulls'] | undefined;
  readonly hasPaths?: boolean;
}

export interface DeclaredIndex extends IndexSchema {
  /** The first shape in which rows have the indexed fields as this code sees them. */
  readonly since: number;
  /** A digest that is equal in all code that derives the same entries from rows of earlier shapes. */
  readonly derivation: string;
  /** Whether a default can provide one of the values, so that the index lists a row only once that is stored. */
  readonly hasDefault?: boolean;
}
