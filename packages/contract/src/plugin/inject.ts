import 'reflect-metadata';
import type { Token } from '../ports/token.js';

const PARAMETERS = Symbol.for('@coterie/sdk/parameters@1');

export interface InjectedParameter {
  readonly token: symbol;
  /** If true, the parameter is undefined when nothing provides the token. If false, that is an error. */
  readonly optional: boolean;
  /** What errors call the parameter, in place of its position. */
  readonly key?: string;
}

type Constructor = abstract new (...args: never[]) => unknown;

/**
 * Names what the executive passes for a constructor parameter. Every parameter of a plugin's class needs it:
 * TypeScript's own metadata has `Object` for an interface, so the executive does not guess.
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
 * The tokens by position. A parameter without {@link inject} leaves a hole. `type.length` is the number of
 * parameters.
 */
export function injectedParameters(type: Constructor): readonly (InjectedParameter | undefined)[] {
  return (Reflect.getOwnMetadata(PARAMETERS, type) as InjectedParameter[] | undefined) ?? [];
}
