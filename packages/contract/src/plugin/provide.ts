import { argumentOutOfRange, invalidArgument } from '../portable/invalid-argument.js';
import type { Owner } from '../ports/owner.js';
import { describeToken, type ExtensionPoint, type Token } from '../ports/token.js';
import { callingModules } from './calling-modules.js';
import { inject } from './inject.js';
import { withSource } from './per-process.js';
import type { Injectable, Lifecycle, Provision } from './plugin.js';

/** The longest delay of a timer of Node.js. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The tokens to inject into a factory. The factory receives each token's object under the same key. */
export type Dependencies = Readonly<Record<string, Token<unknown>>>;

export type Resolved<D extends Dependencies> = {
  readonly [K in keyof D]: D[K] extends Token<infer T> ? T : never;
};

/** Describes how a service is created, and which hooks run when its node starts and stops. */
export type Recipe<T, D extends Dependencies> = (
  | { readonly useValue: T }
  | { readonly useClass: Injectable<T> }
  | { readonly inject?: D; readonly useFactory: (dependencies: Resolved<D>) => T }
) & {
  /**
   * Called after all services that this service injects have started, and before the engines start. The node has not
   * joined a ring yet, so the hook must not wait for the cluster. If the hook throws, the node does not start.
   */
  start?(service: T): unknown;
  /** The time limit for `start` in milliseconds. Defaults to 10,000. */
  readonly startTimeout?: number;
  /**
   * Called once, when the node first has quorum and its engines are serving. If the node stops while this hook is
   * running, it waits for the hook as it does for `quiesce`.
   */
  ready?(service: T): unknown;
  /**
   * Called when the node stops, after the service's users have finished their work and the signal of the service's
   * `Owner` has aborted. The node stays in its ring until the hook has finished, for at most five seconds.
   */
  quiesce?(service: T): unknown;
  /**
   * Called after the engines have stopped, and before the services that this service injects are stopped. The hook must
   * finish within two seconds.
   */
  stop?(service: T): unknown;
};

/** Specifies which plugins can inject a service, and in which processes it is created. */
export interface Placement {
  readonly scope?: Provision['scope'];
  /**
   * Whether each process that runs actions creates its own instance of the service, which is necessary for a connection
   * pool, for example. The hooks `start`, `forOwner` and `stop` then run in those processes too. By default, actions
   * receive a proxy for the node's instance.
   */
  readonly perProcess?: boolean;
}

/**
 * Provides a service that gives each engine, service or action that uses it a separate view, which `forOwner` creates.
 */
export function provide<T, S, D extends Dependencies = Dependencies>(
  token: Token<T>,
  recipe: Recipe<S, D> &
    Placement & {
      /** Returns the object that `owner` receives instead of the service itself. Called once for each owner. */
      forOwner(service: S, owner: Owner): NoInfer<T>;
    },
): Provision;
/**
 * Creates an entry for the `provides` list of `definePlugin`. Each node creates one instance of the service.
 * @param recipe describes how to create the service. Its `scope` defaults to `daemon`, which lets every plugin inject
 * the service. With `plugin`, only the providing plugin can inject it.
 * @throws TypeError if the token is an extension point, or if the recipe does not contain exactly one of `useValue`,
 * `useClass` and `useFactory`
 */
export function provide<T, S extends T = T, D extends Dependencies = Dependencies>(
  token: Token<T>,
  recipe: Recipe<S, D> & Placement,
): Provision;
export function provide(token: Token<unknown>, recipe: Recipe<unknown, Dependencies> & Placement): Provision {
  const { name, isExtensionPoint } = describeToken(token);
  if (isExtensionPoint) throw invalidArgument(`${name} is an extension point: add to it with extend`);
  const provision = provisionOf(token, recipe, recipe.scope ?? 'daemon');
  return recipe.perProcess === true ? withSource(provision, callingModules(provide)) : provision;
}

/** Like {@link provide}, but adds an object to an extension point, which can have any number of providers. */
export function extend<T, S extends T = T, D extends Dependencies = Dependencies>(
  point: ExtensionPoint<T>,
  recipe: Recipe<S, D>,
): Provision {
  const { name, isExtensionPoint } = describeToken(point);
  if (!isExtensionPoint) throw invalidArgument(`${name} is no extension point: use provide`);
  if ('perProcess' in recipe) throw invalidArgument(`an extension of ${name} cannot have perProcess`);
  return provisionOf(point, recipe, 'daemon');
}

function provisionOf<T, D extends Dependencies>(
  token: Token<unknown>,
  recipe: Recipe<T, D> & Pick<Lifecycle, 'forOwner'>,
  scope: Provision['scope'],
): Required<Provision> {
  const { name } = describeToken(token);
  if (['useValue', 'useClass', 'useFactory'].filter((way) => way in recipe).length !== 1)
    throw invalidArgument(`the provider of ${name} needs one of useValue, useClass and useFactory`);
  const { start, startTimeout, ready, quiesce, stop, forOwner } = recipe;
  if (startTimeout !== undefined && !(startTimeout > 0 && startTimeout <= MAX_TIMEOUT_MS))
    throw argumentOutOfRange(`the provider of ${name}: a startTimeout of ${startTimeout} ms`);
  const hooks = {
    ...(start && { start }),
    ...(startTimeout && { startTimeout }),
    ...(ready && { ready }),
    ...(quiesce && { quiesce }),
    ...(stop && { stop }),
    ...(forOwner && { forOwner }),
  };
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
