import { errors } from './errors.js';

/** The meaning of an error code, and the remedy for the error. */
export interface ErrorText {
  readonly meaning: string;
  readonly remedy: string;
}

const DECLARED = Symbol.for('@coterie/sdk/declaredErrors@1');

/** All copies of the SDK in a process share this table. */
const declared: Map<string, ErrorText> = ((globalThis as Record<symbol, unknown>)[DECLARED] ??= new Map(
  Object.entries(errors),
)) as Map<string, ErrorText>;

/**
 * Registers the error codes of a package, and returns the table. Use codes of the form `NAME_E_…` for errors and
 * `NAME_W_…` for warnings, and never change the meaning of a code. If a process loads two versions of a package, the
 * texts that were registered first apply.
 */
export function declareErrors<const Table extends Readonly<Record<string, ErrorText>>>(table: Table): Table {
  for (const [code, text] of Object.entries(table)) if (!declared.has(code)) declared.set(code, text);
  return table;
}

/**
 * Returns the meaning and the remedy of a code that the SDK or a loaded package has declared. Returns undefined for an
 * unknown code.
 */
export function describeError(code: string): ErrorText | undefined {
  return declared.get(code);
}
