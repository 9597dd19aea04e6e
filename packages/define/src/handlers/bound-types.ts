/*
 * All keys have one order, in which every Date precedes every number and every string. A bound of the wrong type would
 * therefore select all keys or none. So a range compares a part of a key only with a bound of the same type.
 */
import { NULL_PART } from '../definition/index-values.js';
import { TUPLE, skipParts } from '../storage/keys.js';
import { prefixEnd, successor } from '../storage/keyspace.js';
import type { OpenTable } from './open-table.js';

const NAMES: Readonly<Record<string, string>> = {
  [TUPLE]: 'an array',
  b: 'a boolean',
  d: 'a Date',
  n: 'a number',
  s: 'a string',
};

/** The type of one part of a bound. */
export interface BoundType {
  readonly side: 'lower' | 'upper' | 'prefix';
  /** The encoded text before this part. */
  readonly lead: string;
  readonly tag: string;
  /** The keys that would pass the bound only because this part has another type, or is null. */
  readonly otherTypes: readonly [from: string, to: string] | undefined;
}

export function boundTypes(space: string, bound: string, side: BoundType['side']): BoundType[] {
  const types: BoundType[] = [];
  for (let at = 0; at < bound.length; at = bound[at] === TUPLE ? at + 1 : skipParts(bound, at, 1)) {
    // A null is only ever matched exactly, and an index may have none.
    if (bound.startsWith(NULL_PART, at)) continue;
    const lead = space + bound.slice(0, at);
    const tag = bound[at]!;
    const otherTypes =
      side === 'lower'
        ? ([prefixEnd(lead + tag), prefixEnd(lead)] as const)
        : side === 'upper'
          ? ([successor(lead), lead + tag] as const)
          : undefined;
    types.push({ side, lead, tag, otherTypes });
  }
  return types;
}

/**
 * @param found a key of the range, which saves the search for the types that it has
 * @throws TypeError if there are keys with the same leading parts as a bound, and none of them has the bound's type
 */
export function refuseAbsentTypes(
  { writes, schema }: OpenTable,
  types: readonly BoundType[],
  found = '',
): void {
  for (const { lead, tag } of types) {
    if (found.startsWith(lead + tag) || writes.peek(lead + tag, prefixEnd(lead + tag)) !== undefined)
      continue;
    // Nulls sort between tuples and all other types, and do not count.
    const other =
      writes.seek(`${lead}b`, prefixEnd(lead)) ?? writes.seek(lead + TUPLE, prefixEnd(lead + TUPLE));
    if (other !== undefined)
      throw new TypeError(
        `a bound of a range on ${schema.name} has ${NAMES[tag]} where the keys have ${NAMES[other[0][lead.length]!]}: convert the bound`,
      );
  }
}
