/*
 * Turns the errors of a schema library into one message. A union reports errors for all its branches, and only those of
 * the branch that is closest to the value help its author.
 */
import type { ErrorObject } from 'ajv';
import { valibotLayers } from './valibot.js';

const MAX_NAME_CHARS = 100;
const MAX_ALTERNATIVES = 10;

/** A value does not fit a schema. */
export class MismatchError extends TypeError {
  constructor(
    readonly path: readonly string[],
    reason: string,
  ) {
    super(`${path.map((key) => `/${key.slice(0, MAX_NAME_CHARS)}`).join('')} ${reason}`.trimStart());
  }
}

/** The author's code in a schema has thrown. Like any bug, its message is not for end users. */
export class RefinementError extends TypeError {
  static readonly SUMMARY = 'a refinement or transform of its schema has thrown';

  constructor(cause: unknown) {
    super(`${RefinementError.SUMMARY} ${String(cause)}`, { cause });
  }

  static around<T>(run: () => T): T {
    try {
      return run();
    } catch (cause) {
      throw new RefinementError(cause);
    }
  }
}

/** Returns the error for a schema that has returned a promise. */
export function asynchronous(promise: unknown): TypeError {
  Promise.resolve(promise).catch(() => undefined);
  return new TypeError('its schema is asynchronous');
}

/** A field with a constant value, by which a union tells its branches apart. */
export interface Tag {
  readonly name: string;
  readonly value: unknown;
}

/** An issue of https://standardschema.dev, with the fields by which Zod and Valibot describe a union. */
export interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
  readonly code?: string;
  readonly type?: string;
  readonly kind?: string;
  readonly expected?: string;
  readonly values?: readonly unknown[];
  readonly errors?: readonly (readonly Issue[])[];
}

/** How far a branch has come with a value before it failed. A failure inside a field is further than all of these. */
const Stage = { type: 0, tag: 1, rule: 2, fields: 3 } as const;

interface Fault {
  readonly path: readonly string[];
  readonly message: string;
  readonly progress: number;
  /** The type or the constant that the branch wants in place of the value. */
  readonly expected?: string | undefined;
}

function progressOf(depth: number, stage: number): number {
  return depth * (Stage.fields + 1) + stage;
}

function closest(faults: readonly Fault[]): Fault {
  const best = faults.reduce((a, b) => (b.progress > a.progress ? b : a));
  const isTied = ({ progress, path }: Fault): boolean =>
    progress === best.progress && path.every((key, at) => key === best.path[at]);
  const wanted = [...new Set(faults.filter(isTied).flatMap(({ expected }) => expected ?? []))];
  if (wanted.length < 2) return best;
  if (wanted.length > MAX_ALTERNATIVES) wanted.splice(MAX_ALTERNATIVES, Infinity, '…');
  return { ...best, message: `must be ${wanted.join(' or ')}` };
}

/** ajv lists the first error of each branch, and then the error of the union. */
export function ajvMismatch(errors: readonly ErrorObject[]): MismatchError {
  const isUnion = ({ keyword, params }: ErrorObject): boolean =>
    keyword === 'anyOf' || (keyword === 'oneOf' && params['passingSchemas'] === null);
  const last = errors.at(-1)!;
  // Several branches of this `oneOf` match, so the errors of the others say nothing.
  const isAmbiguous = last.keyword === 'oneOf' && !isUnion(last);
  const candidates = errors.some(isUnion)
    ? errors.filter((error) => !isUnion(error) && error.keyword !== 'if')
    : errors.slice(0, 1);
  const { path, message } = closest((isAmbiguous ? [last] : candidates).map(ajvFault));
  return new MismatchError(path, message);
}

function ajvFault(error: ErrorObject): Fault {
  const { keyword, instancePath, params, message = 'is invalid', propertyName } = error;
  const path = instancePath
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
  const at = (stage: number): number => progressOf(path.length, stage);
  const tag = params['tag'] as Tag | null | undefined;
  if (tag) {
    const expected = JSON.stringify(tag.value);
    return { path: [...path, tag.name], message: `must be ${expected}`, progress: at(Stage.tag), expected };
  }
  if (propertyName !== undefined)
    return {
      path: [...path, propertyName],
      message: `has a name that ${message}`,
      progress: at(Stage.fields),
    };
  if (keyword === 'type' || keyword === 'const') {
    const expected = keyword === 'type' ? String(params['type']) : JSON.stringify(params['allowedValue']);
    return { path, message, progress: at(Stage.type), expected };
  }
  const unknown = (params['additionalProperty'] ?? params['unevaluatedProperty']) as string | undefined;
  if (unknown === undefined && keyword !== 'required') return { path, message, progress: at(Stage.rule) };
  // Among branches that miss or refuse a field, the closest one declares the most fields of the value.
  const declared = Object.keys((error.parentSchema?.['properties'] ?? {}) as object);
  const shared = declared.filter((name) => Object.hasOwn(error.data as object, name)).length;
  const progress = at(Stage.fields) + shared / (shared + 1);
  return unknown === undefined
    ? { path, message, progress }
    : { path: [...path, unknown], message: 'is unknown to the schema', progress };
}

/** @param value what the schema has refused */
export function standardMismatch(
  schema: object,
  value: unknown,
  issue: Issue = { message: 'invalid' },
): MismatchError {
  const isUnion = issue.code === 'invalid_union' || issue.type === 'union';
  if (!isUnion) return new MismatchError(keysOf(issue), issue.message);
  const { path, message } = issueFault(schema, value, issue, []);
  return new MismatchError(path, message);
}

function keysOf({ path = [] }: Issue): string[] {
  return Array.from(path, (step) => String(typeof step === 'object' ? step.key : step));
}

/** @param base the path of `value`, to which the path of the issue is relative */
function issueFault(schema: object, value: unknown, issue: Issue, base: readonly string[]): Fault {
  const keys = keysOf(issue);
  const path = [...base, ...keys];
  const part = keys.reduce((inner, key) => (inner as Record<string, unknown> | undefined)?.[key], value);
  const branches = branchesOf(schema, issue, keys, part);
  if (branches.length > 0)
    return closest(
      branches
        .toSorted(([, a], [, b]) => a.length - b.length)
        .map(([branch, issues]) => issueFault(branch, part, issues.find(isTag) ?? issues[0]!, path)),
    );
  const { message, code, kind, values } = issue;
  const expected = values
    ?.map((each) => (typeof each === 'string' ? `"${each}"` : String(each)))
    .join(' or ');
  const fault = { path, message, expected: expected ?? issue.expected };
  if (isTag(issue)) return { ...fault, progress: progressOf(path.length - 1, Stage.tag) };
  if (keys.length > 0 && part === undefined)
    return { path, message, progress: progressOf(path.length - 1, Stage.fields) };
  if (code === 'invalid_type' || code === 'invalid_value' || kind === 'schema')
    return { ...fault, progress: progressOf(path.length, Stage.type) };
  return { path, message, progress: progressOf(path.length, Stage.rule) };
}

function isTag({ path, type, values }: Issue): boolean {
  return path?.length === 1 && (type === 'literal' || values?.length === 1);
}

/** Returns the branches of a union with their issues. Valibot does not group the issues, so its branches run again. */
function branchesOf(
  schema: object,
  { type, errors }: Issue,
  keys: readonly string[],
  value: unknown,
): (readonly [object, readonly Issue[]])[] {
  const all =
    type === 'union'
      ? (valibotLayers(schema, keys).at(-1)?.options ?? []).map(
          (option) => [option, option['~standard'].validate(value).issues ?? []] as const,
        )
      : (Array.isArray(errors) ? errors : []).map((issues: readonly Issue[]) => [schema, issues] as const);
  return all.every(([, issues]) => issues.length > 0) ? all : [];
}
