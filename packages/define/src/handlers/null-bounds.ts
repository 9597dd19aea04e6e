import type { IndexSchema } from '../definition/table-schema.js';
import type { KeyRange } from '../definition/table.js';

/** Stands for a null that a range selects on purpose. Any other null fails, because it may be a missing claim. */
export const SELECTED_NULL = Symbol('null');

/** Marks each null that both `gte` and `lte` have at the same position, if the index lists the rows with that null. */
export function withSelectedNulls<R extends KeyRange<unknown>>(range: R, { nulls }: IndexSchema): R {
  const { gte, lte } = range;
  if (nulls !== 'first' || !Array.isArray(gte) || !Array.isArray(lte)) return range;
  const marked = (bound: readonly unknown[]): unknown[] =>
    bound.map((part, at) => (at > 0 && gte[at] === null && lte[at] === null ? SELECTED_NULL : part));
  return { ...range, gte: marked(gte), lte: marked(lte) };
}
