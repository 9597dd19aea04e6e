import 'reflect-metadata';
import type { Token } from '../ports/token.js';

const PARAMETERS = Symbol.for('@coterie/sdk/parameters@1');

export interface InjectedParameter {
  readonly token: symbol;
  /**
   * Whether the parameter is undefined if nothing provides the token. If this is false, a missing provider is an error.
   */
  readonly optional: boolean;
  /** The name by which error messages refer to the parameter, instead of its position. */
  readonly key?: string;
}

type Constructor = abstract new (...args: never[]) => unknown;

/**
 * Declares the token whose object the executive passes to a constructor parameter. Every constructor parameter of a
 * plugin's class needs this decorator. The executive cannot infer the token from the parameter's type, because
 * TypeScript's metadata records every interface as `Object`.
 */
export function inject(
  token: Token<unknown>,
  options: { optional?: boolean; key?: string | undefined } = {},
) {
  return (target: object, _: string | symbol | undefined, index: number): void => {
    const known = (Reflect.getOwnMetadata(PARAMETERS, target) as InjectedParameter[] | undefined) ?? [];
    const parameters = known.slice();
    parameters[index] = {
      token,
      optional: options.optional ?? false,
      ...(options.key && { key: options.key }),
    };
    Reflect.defineMetadata(PARAMETERS, parameters, target);
  };
}

/**
 * Returns the injection details of a class's constructor parameters, by position. A parameter without {@link inject}
 * leaves a hole in the array. Use `type.length` for the number of parameters.
 */
export function injectedParameters(type: Constructor): readonly (InjectedParameter | undefined)[] {
  return (Reflect.getOwnMetadata(PARAMETERS, type) as InjectedParameter[] | undefined) ?? [];
}
