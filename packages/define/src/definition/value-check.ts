import { types } from 'node:util';
import type { ErrorObject, ValidateFunction } from 'ajv';
import { compileForAllErrors, compileSchema } from './json-schemas.js';
import { privateCopy } from './private-copy.js';
import { ajvMismatch, asynchronous, RefinementError, standardMismatch, type Issue } from './schema-errors.js';
import type { Validation } from './schema-keywords.js';
import type { ArgumentSchema } from './spec.js';

/**
 * Validates a value, and returns the schema's output.
 * @throws Error if the value is invalid
 */
export type Check = (value: unknown, validation?: Validation) => unknown;

/** The part of https://standardschema.dev that is needed here, and a method of Zod. */
interface Standard {
  readonly '~standard': {
    readonly vendor?: string;
    validate(
      value: unknown,
    ): { readonly value?: unknown; readonly issues?: readonly Issue[] } | Promise<unknown>;
  };
  safeParse?(value: unknown): unknown;
}

/** Only a dry run asks for more than the first mismatch, so the others are found on demand. */
const laterMismatches = new WeakMap<object, () => Error[]>();

/** Returns the other mismatches of the value for which a check has thrown this error. */
export function mismatchesAfter(error: unknown): Error[] {
  return laterMismatches.get(error as object)?.() ?? [];
}

function followedBy(error: Error, others: () => Error[]): Error {
  laterMismatches.set(error, others);
  return error;
}

/** Returns a check that never changes its argument, which may be a row that the transaction is about to save. */
export function checkOf(schema: ArgumentSchema): Check {
  return schema !== true && '~standard' in schema
    ? standardCheck(schema as Standard, privateCopy)
    : inPlaceCheck(schema);
}

/** Returns a check that may change its argument. */
export function inPlaceCheck(schema: ArgumentSchema): Check {
  if (schema === true) return (value) => value;
  return '~standard' in schema ? standardCheck(schema as Standard, (value) => value) : jsonCheck(schema);
}

function standardCheck(schema: Standard, copy: (value: unknown) => unknown): Check {
  const standard = schema['~standard'];
  return (value) => {
    const given = copy(value);
    const result = standard.validate(given);
    if (types.isPromise(result)) {
      const error = asynchronous(result);
      if (standard.vendor === 'zod') refuseThrown(schema, copy(value));
      throw error;
    }
    const { issues } = result;
    if (issues === undefined) return result.value;
    throw followedBy(standardMismatch(schema, given, issues[0]), () =>
      Array.from(issues, (issue) => standardMismatch(schema, given, issue)).slice(1),
    );
  };
}

/** Zod also returns a promise if the author's code throws. Its own method reveals that error. */
function refuseThrown(schema: Standard, value: unknown): void {
  try {
    schema.safeParse?.(value);
  } catch (cause) {
    if (!String(cause).includes('during synchronous parse')) throw new RefinementError(cause);
  }
}

function jsonCheck(schema: object): Check {
  const validate = compileSchema(schema);
  const fallback: unknown = Reflect.get(schema, 'default');
  let validateAll: ValidateFunction | undefined;
  return (value, validation = {}) => {
    if (value === undefined && fallback !== undefined) return structuredClone(fallback);
    if (validate.call(validation, value)) return value;
    throw followedBy(ajvMismatch(validate.errors!), () => {
      (validateAll ??= compileForAllErrors(schema)).call(validation, value);
      return byFault(validateAll.errors ?? [])
        .slice(1)
        .map((errors) => ajvMismatch(errors));
    });
  };
}

/** The errors of a keyword's subschemas precede the keyword's own error, and describe one fault together with it. */
function byFault(errors: readonly ErrorObject[]): ErrorObject[][] {
  const faults: ErrorObject[][] = [];
  for (const error of errors.toReversed()) {
    const outer = faults.at(-1)?.at(-1);
    const isPart =
      /^(anyOf|oneOf|contains|propertyNames)$/.test(outer?.keyword ?? '') &&
      `${error.instancePath}/`.startsWith(`${outer!.instancePath}/`);
    if (isPart) faults.at(-1)!.unshift(error);
    else if (error.keyword !== 'if') faults.push([error]);
  }
  return faults.reverse();
}
