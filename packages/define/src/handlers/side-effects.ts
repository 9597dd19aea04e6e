import { ClusterMap, Locks, ProcessGroups } from '@coterie/contract';
import type { Version } from '../definition/version.js';
import type { HandlerEnvironment } from './invocation.js';

/** The methods of the built-in services that change something outside a transaction. */
const EFFECTS = new Map<unknown, readonly PropertyKey[]>([
  [ClusterMap, ['set', 'delete', 'exchange']],
  [ProcessGroups, ['join']],
  [Locks, ['request']],
]);

/**
 * The injected objects as commands and queries get them. A method with a side effect still works, but its first call
 * logs a warning: the effect is not rolled back with the command, and is repeated whenever the command runs again.
 */
export function injectedForHandlers(version: Version, environment: HandlerEnvironment): object {
  const descriptors = Object.getOwnPropertyDescriptors(environment.injected(version));
  for (const [key, token] of Object.entries(version.spec.inject ?? {})) {
    const service: unknown = descriptors[key]?.value;
    const unreported = new Set(EFFECTS.get(token));
    if (unreported.size === 0 || !(service instanceof Object)) continue;
    const get = (_: object, name: string): unknown => {
      const member: unknown = Reflect.get(service, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]): unknown => {
        if (unreported.delete(name))
          environment.warn?.(
            `COTERIE_W_SIDE_EFFECT: a command or query has called ${key}.${name} ${new Error().stack?.split('\n')[2]?.trim()}. This side effect is not rolled back, and may be repeated. Move the call to an action`,
          );
        return member.apply(service, args);
      };
    };
    // The target only inherits from the service, because a proxy cannot replace the methods of a frozen target.
    descriptors[key] = { value: new Proxy(Object.create(service) as object, { get }), enumerable: true };
  }
  return Object.defineProperties({}, descriptors);
}
