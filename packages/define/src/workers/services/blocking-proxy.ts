import { inspect } from 'node:util';
import { cannotPass, packKey } from './packed.js';

type Name = string | symbol;

/** What the node does with one of its objects for a proxy. */
export const TRAPS = {
  get: (target: object, key: Name): unknown => Reflect.get(target, key),
  set: (target: object, key: Name, value: unknown): boolean => Reflect.set(target, key, value),
  has: Reflect.has,
  delete: Reflect.deleteProperty,
  keys: (target: object): Name[] => Reflect.ownKeys(target).filter((key) => packKey(key) !== undefined),
  isEnumerable: (target: object, key: Name): boolean | undefined =>
    Reflect.getOwnPropertyDescriptor(target, key)?.enumerable,
  isPlain: (target: object): boolean => target.constructor === Object,
  apply: (target: () => unknown, self: unknown, ...args: unknown[]): unknown =>
    Reflect.apply(target, self, args),
};
export type Trap = keyof typeof TRAPS;

/** The target for the proxy of an instance, which nobody must take for plain data. */
export function emptyInstanceOf(className: string): object {
  return Reflect.construct(
    Object.defineProperty(function () {}, 'name', { value: className }),
    [],
  ) as object;
}

/** Stands in the node for an object that stays with an action. A service can keep it and hand it back, but not use it. */
export function handleFor(what: string): object {
  const refuse = (): never => {
    throw cannotPass(what);
  };
  return new Proxy(emptyInstanceOf('Handle'), {
    // A promise that resolves with the handle reads `then`.
    get: (_, key) => (key === 'then' ? undefined : refuse()),
    set: refuse,
    has: refuse,
    deleteProperty: refuse,
    ownKeys: refuse,
    getOwnPropertyDescriptor: refuse,
  });
}

/**
 * Returns the proxy for an object of the node.
 * @param local an empty object or a function. It holds the properties that only this process can have.
 */
export function blockingProxy(local: object, ask: (trap: Trap, ...args: unknown[]) => unknown): object {
  const isLocal = (key: Name): boolean => Object.hasOwn(local, key) || packKey(key) === undefined;
  // The language demands that a frozen proxy has exactly the keys of its target.
  const remoteKeys = (): Name[] => (Reflect.isExtensible(local) ? (ask('keys') as Name[]) : []);
  const describe = (key: Name): PropertyDescriptor | undefined => {
    if (isLocal(key) || !Reflect.isExtensible(local)) return Reflect.getOwnPropertyDescriptor(local, key);
    const enumerable = ask('isEnumerable', key) as boolean | undefined;
    if (enumerable === undefined) return undefined;
    return {
      enumerable,
      configurable: true,
      get: () => ask('get', key),
      set: (value) => void ask('set', key, value),
    };
  };
  const proxy: object = new Proxy(local, {
    get(_, key): unknown {
      if (isLocal(key)) return Reflect.get(local, key);
      // Libraries, and `deepEqual` of Node.js 24, recognise a plain object by this process's `Object`.
      return key === 'constructor' && ask('isPlain') === true ? Object : ask('get', key);
    },
    set: (_, key, value) => (isLocal(key) ? Reflect.set(local, key, value) : ask('set', key, value) === true),
    has: (_, key) => (isLocal(key) ? key in local : ask('has', key) === true),
    deleteProperty: (_, key) =>
      isLocal(key) ? Reflect.deleteProperty(local, key) : ask('delete', key) === true,
    ownKeys: () => [...new Set([...remoteKeys(), ...Reflect.ownKeys(local)])],
    getOwnPropertyDescriptor: (_, key) => describe(key),
    preventExtensions() {
      for (const key of remoteKeys()) Reflect.defineProperty(local, key, describe(key) ?? {});
      return Reflect.preventExtensions(local);
    },
    apply: (_, self, args: unknown[]) => ask('apply', self, ...args),
  });
  for (const key of Reflect.ownKeys(local)) Reflect.deleteProperty(local, key);
  // `console.log` bypasses the traps.
  if (typeof local === 'object')
    Reflect.defineProperty(local, inspect.custom, { value: () => ({ ...proxy }) });
  return proxy;
}
