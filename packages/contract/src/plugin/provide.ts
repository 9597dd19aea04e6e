import { invalidArgument } from '../portable/invalid-argument.js';
import { describeToken, type ExtensionPoint, type Token } from '../ports/token.js';
import { inject } from './inject.js';
import type { Injectable, Provision } from './plugin.js';

/** Tokens by the keys under which a factory gets their objects. */
export type Dependencies = Readonly<Record<string, Token<unknown>>>;

export type Resolved<D extends Dependencies> = {
  readonly [K in keyof D]: D[K] extends Token<infer T> ? T : never;
};

/** How a service is made, and what happens to it when its node starts and stops. */
export type Recipe<T, D extends Dependencies> = (
  | { readonly useValue: T }
  | { readonly useClass: Injectable<T> }
  | { readonly inject?: D; readonly useFactory: (dependencies: Resolved<D>) => T }
) & {
  /**
   * Called after the `start` of all that the service injects, and before engines start. It has ten seconds. The node is
   * in no ring yet, so it must not wait for the cluster. If it throws, the node does not start.
   */
  start?(service: T): unknown;
  /** Called after the engines have stopped, and before the `stop` of what the service injects. It has two seconds. */
  stop?(service: T): unknown;
};

/**
 * Makes an entry for `provides` of `definePlugin`. Each node has one instance of the service.
 * @param recipe its `scope` is `daemon` by default: every plugin may inject the service. With `plugin`, only this one
 * may.
 * @throws TypeError for an extension point, and unless the recipe has exactly one way to make the service
 */
export function provide<T, S extends T = T, D extends Dependencies = Dependencies>(
  token: Token<T>,
  recipe: Recipe<S, D> & { readonly scope?: Provision['scope'] },
): Provision {
  const { name, isExtensionPoint } = describeToken(token);
  if (isExtensionPoint) throw invalidArgument(`${name} is an extension point: add to it with extend`);
  return provisionOf(token, recipe, recipe.scope ?? 'daemon');
}

/** As {@link provide}, but adds one more object to an extension point. */
export function extend<T, S extends T = T, D extends Dependencies = Dependencies>(
  point: ExtensionPoint<T>,
  recipe: Recipe<S, D>,
): Provision {
  const { name, isExtensionPoint } = describeToken(point);
  if (!isExtensionPoint) throw invalidArgument(`${name} is no extension point: use provide`);
  return provisionOf(point, recipe, 'daemon');
}

function provisionOf<T, D extends Dependencies>(
  token: Token<unknown>,
  recipe: Recipe<T, D>,
  scope: Provision['scope'],
): Provision {
  const { name } = describeToken(token);
  if (['useValue', 'useClass', 'useFactory'].filter((way) => way in recipe).length !== 1)
    throw invalidArgument(`the provider of ${name} needs one of useValue, useClass and useFactory`);
  const { start, stop } = recipe;
  const hooks = { ...(start && { start }), ...(stop && { stop }) };
  if ('useClass' in recipe)
    return {
      token,
      scope,
      useClass: recipe.useClass,
      lifecycle: { ...hooks, serviceOf: (instance) => instance },
    };
  const useClass =
    'useValue' in recipe
      ? holderOf(name, {}, () => recipe.useValue)
      : holderOf(name, recipe.inject ?? {}, recipe.useFactory as (dependencies: object) => T);
  return {
    token,
    scope,
    useClass,
    lifecycle: { ...hooks, serviceOf: (holder: { service: T }) => holder.service },
  };
}

/**
 * A class whose constructor calls the factory, so that the executive checks and resolves its dependencies like any
 * others.
 */
function holderOf(
  name: string,
  dependencies: Dependencies,
  factory: (dependencies: object) => unknown,
): Injectable<unknown> {
  const keys = Object.keys(dependencies);
  class Holder {
    readonly service: unknown;

    constructor(...values: unknown[]) {
      this.service = factory(Object.fromEntries(keys.map((key, index) => [key, values[index]])));
      if (!(this.service instanceof Promise)) return;
      this.service.catch(() => undefined);
      throw invalidArgument('a service must not be a promise: wait in its start hook');
    }
  }
  keys.forEach((key, index) => {
    if (typeof dependencies[key] !== 'symbol')
      throw invalidArgument(`the provider of ${name}: inject.${key} is no token`);
    inject(dependencies[key], { key })(Holder, undefined, index);
  });
  return Object.defineProperty(Holder, 'name', { value: `the provider of ${name}` });
}
