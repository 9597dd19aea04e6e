import { attempt } from '@coterie/contract';
import { constantDefaults, type Default } from './defaults.js';
import { describeSchema } from './description.js';
import { digestOfRules, hashOf } from './digest.js';
import type { ArgumentSchema } from './spec.js';
import { demands, fieldsOf, layersOf, type Field, type Layer, type Part } from './structure.js';
import type { RowMigration } from './table.js';

/** The digests in the catalogs of 0.1.11 have 12 characters, and cannot be compared with these. */
export const DIGEST_CHARS = 16;

/** What a table demands of its stored rows. */
export interface RowFit {
  /** Equal in all code that demands the same. It covers the source of functions, but not the variables that they use. */
  readonly digest: string;
  readonly defaults: readonly Default[];
  /** Whether the library hides a rule, so that a change may leave the digest equal. */
  readonly hidesRules: boolean;
  /**
   * Each declared field of the row, of its nested objects and of the objects in its collections, parents first. The branches
   * of a union count too. Empty if the fields are unknown.
   */
  readonly fields: readonly DeclaredField[];
}

export type BranchCounts = readonly [declaring: number, demanding: number, lacking: number];

export interface DeclaredField {
  /** The step 0 stands for each item of a collection. */
  readonly path: readonly (string | 0)[];
  /** Whether a stored object that declares the field must have it: it is not optional, and has no constant default. */
  readonly isRequired: boolean;
  /** Whether only some branches of a union may declare the field, so that other objects at its place lack it. */
  readonly isInBranch: boolean;
  /** For such a field, how many branches declare it, how many of these demand it, and how many lack it. */
  readonly branches: BranchCounts | undefined;
  /** Whether an object at the field's place belongs to a branch, and only to branches that lack the field. */
  isForeignTo(holder: object): boolean;
  /** Whether the value obeys this field's own rules. Never throws. */
  accepts(value: unknown): boolean;
  /** Whether the field is known to admit strings, numbers or bigints, and the value is one of these. */
  admitsTypeOf(value: unknown): boolean;
}

/** Returns undefined if the table accepts any row. */
export function fitOf(
  schema: ArgumentSchema,
  key: readonly string[] | undefined,
  migrations: readonly RowMigration[],
  expiryField?: string,
): RowFit | undefined {
  if (schema === true && key === undefined && expiryField === undefined) return undefined;
  const description = describeSchema(schema);
  const fields = fieldsOf(description.root);
  const defaults = constantDefaults(fields);
  const completed = new Set(defaults.map(({ path }) => JSON.stringify(path)));
  // The values of the defaults are left out, because they may differ from one process to the next.
  const rules = [
    digestOfRules(description),
    [...completed].sort(),
    key,
    migrations.map(({ up, down }) => [String(up), String(down)]),
    ...(expiryField === undefined ? [] : [expiryField]),
  ];
  return {
    digest: hashOf(JSON.stringify(rules)).slice(0, DIGEST_CHARS),
    defaults,
    hidesRules: description.hidesRules,
    fields: fields.map((field) => ({
      path: field.path,
      isRequired: field.isDemanded && !completed.has(JSON.stringify(field.path)),
      ...branchesOf(field),
      accepts: (value) => accepts(field, value),
      admitsTypeOf: (value) =>
        /^(string|number|bigint)$/.test(typeof value) &&
        layersOf(field.declarations).some(({ part }) =>
          part.types?.some((type) => (type === 'enum' ? 'string' : type) === typeof value),
        ),
    })),
  };
}

function branchesOf({
  path,
  declarations,
  branches,
}: Field): Pick<DeclaredField, 'isInBranch' | 'branches' | 'isForeignTo'> {
  if (!declarations.every(({ isAlternative }) => isAlternative))
    return { isInBranch: false, branches: undefined, isForeignTo: () => false };
  const name = path.at(-1) as string;
  const declaring = branches.filter(({ fields }) => fields!.has(name));
  const lacking = branches.filter(({ fields }) => !fields!.has(name));
  const admits = (parts: readonly Part[], holder: object): boolean =>
    parts.some((part) => attempt(() => (part.check(holder), true)));
  return {
    isInBranch: true,
    branches: [declaring.length, declaring.filter((part) => demands(part, name)).length, lacking.length],
    isForeignTo: (holder) => admits(lacking, holder) && !admits(declaring, holder),
  };
}

function accepts({ declarations }: Field, value: unknown): boolean {
  const isObject = (each: unknown): boolean => typeof each === 'object' && each !== null;
  // A table converts nothing. An object may still gain defaults and lose unknown fields.
  const obeys = ({ part }: Layer): boolean =>
    attempt(() => (isObject(value) ? isObject(part.check(value)) : Object.is(part.check(value), value))) ===
    true;
  const alternatives = declarations.filter(({ isAlternative }) => isAlternative);
  return (
    declarations.every((each) => each.isAlternative || obeys(each)) &&
    (alternatives.length === 0 || alternatives.some(obeys))
  );
}
