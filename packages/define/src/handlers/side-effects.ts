import { ClusterMap, CoterieError, Locks, ProcessGroups } from '@coterie/contract';
import type { Version } from '../definition/version.js';
import '../errors.js';
import type { HandlerEnvironment } from './invocation.js';

/** The methods of the built-in services that change something outside a transaction. */
const EFFECTS = new Map<unknown, readonly PropertyKey[]>([
  [ClusterMap, ['set', 'delete', 'exchange']],
  [ProcessGroups, ['join']],
  [Locks, ['request']],
]);

/**
 * The injected objects as commands and queries get them. A method with a side effect throws, because the effect would
 * not be rolled back with the command, and would be repeated whenever the command runs again.
 */
export function injectedForHandlers(version: Version, environment: HandlerEnvironment): object {
  const descriptors = Object.getOwnPropertyDescriptors(environment.injected(version));
  for (const [key, token] of Object.entries(version.spec.inject ?? {})) {
    const service: unknown = descriptors[key]?.value;
    const effects = EFFECTS.get(token);
    if (effects === undefined || !(service instanceof Object)) continue;
    const get = (_: object, name: string): unknown => {
      const member: unknown = Reflect.get(service, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]): unknown => {
        if (effects.includes(name)) throw sideEffect(`${key}.${name}`);
        return member.apply(service, args);
      };
    };
    // The target only inherits from the service, because a proxy cannot replace the methods of a frozen target.
    descriptors[key] = { value: new Proxy(Object.create(service) as object, { get }), enumerable: true };
  }
  return Object.defineProperties({}, descriptors);
}

function sideEffect(method: string): CoterieError {
  return new CoterieError(
    'COTERIE_E_SIDE_EFFECT',
    `a command or query cannot call ${method}, because that side effect could not be rolled back. Move the call to an action, and start the action with after(0, 'NAME')`,
  );
}
