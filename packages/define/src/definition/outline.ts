/*
 * Each scan stores an outline of its schema, so that other code can tell which fields it has added and removed.
 */
import { titleOfPath } from './field-paths.js';
import type { Path } from './structure.js';
import type { BranchCounts, DeclaredField } from './row-fit.js';
import type { PossibleRename, Requirement } from './scans.js';
import type { TableSchema } from './table-schema.js';

type Need = 'optional' | 'required' | 'requiredInBranch';

export interface Outline {
  readonly shape: number;
  readonly fields: readonly (readonly [path: Path, need: Need, branches?: BranchCounts])[];
  /** Present if rows had an earlier shape when the scan began: their outline, and a hash of the migrations since. */
  readonly pending?: { readonly origin: Outline; readonly migrations: string };
}

export function outlineOf({ shape, fit }: TableSchema): Outline {
  const needOf = ({ isRequired, isInBranch }: DeclaredField): Need =>
    isRequired ? (isInBranch ? 'requiredInBranch' : 'required') : 'optional';
  const entryOf = (field: DeclaredField): Outline['fields'][number] =>
    field.branches ? [field.path, needOf(field), field.branches] : [field.path, needOf(field)];
  return { shape, fields: fit?.fields.map(entryOf) ?? [] };
}

/**
 * Pairs each field that has been removed with the fields that have been added to the same object.
 * @param unfinished the schemas of unfinished rollouts, whose nodes may have stored further fields
 */
export function possibleRenames(
  before: Outline,
  unfinished: readonly Outline[],
  after: Outline,
): PossibleRename[] {
  const lost = (one: Outline, other: Outline): Outline['fields'] => [
    ...onlyIn(one, other),
    ...inFewerBranches(one, other),
  ];
  const added = lost(after, before).map(([path]) => path);
  const removed = [before, ...unfinished].flatMap((each) => lost(each, after));
  return [...new Map(removed.map(([path]) => [titleOfPath(path), path])).values()].flatMap((from) => {
    const to = added.filter((path) => parentOf(path) === parentOf(from)).map((path) => `${path.at(-1)}`);
    return to.length > 0 ? { from, to } : [];
  });
}

/** The fields that other code requires, and that this code has removed. */
export function requirementsOf(other: Outline, own: Outline): Requirement[] {
  const { shape } = other;
  if (shape > own.shape) return [];
  // The rows that a migration writes may belong to another branch, and then rightly lack the field.
  const counts = (need: Need): boolean => need === 'required' || (need !== 'optional' && shape === own.shape);
  // The removal of a whole branch, or of a field that was optional in its branch, leaves no row incomplete.
  const inBranches = inFewerBranches(other, own, (was, is) => is[1] < was[1] && is[2] > was[2]);
  return [...onlyIn(other, own), ...inBranches].flatMap(([path, need]) =>
    counts(need) ? { path, shape } : [],
  );
}

/** The fields that `other` also has, but in fewer branches of their union. */
function inFewerBranches(
  one: Outline,
  other: Outline,
  counts = (_one: BranchCounts, _other: BranchCounts): boolean => true,
): Outline['fields'] {
  const others = new Map(other.fields.map(([path, , branches]) => [titleOfPath(path), branches]));
  return one.fields.filter(([path, , branches]) => {
    const theirs = others.get(titleOfPath(path));
    return branches && theirs && theirs[0] < branches[0] && counts(branches, theirs);
  });
}

/** The fields that `other` lacks. An object of which `other` declares no field may still have any, as a record does. */
export function onlyIn(one: Outline, other: Outline): Outline['fields'] {
  const titles = new Set(other.fields.map(([path]) => titleOfPath(path)));
  const parents = new Set(other.fields.map(([path]) => parentOf(path)));
  return one.fields.filter(([path]) => !titles.has(titleOfPath(path)) && parents.has(parentOf(path)));
}

function parentOf(path: Path): string {
  return titleOfPath(path.slice(0, -1));
}
