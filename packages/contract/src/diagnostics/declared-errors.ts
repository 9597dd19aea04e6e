import { errors } from './errors.js';

/** The meaning of a code, and what to do about it. */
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
 * Registers the error codes of a package, `NAME_E_…` for errors and `NAME_W_…` for warnings, and returns the table. A
 * code never changes its meaning. If a process has two versions of a package, the texts of the first one win.
 */
export function declareErrors<const Table extends Readonly<Record<string, ErrorText>>>(table: Table): Table {
  for (const [code, text] of Object.entries(table)) if (!declared.has(code)) declared.set(code, text);
  return table;
}

/** The text of a code of the SDK, or of one that a loaded package has declared. */
export function describeError(code: string): ErrorText | undefined {
  return declared.get(code);
}
