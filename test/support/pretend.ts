import { syncBuiltinESMExports } from 'node:module';

/**
 * Returns a function that replaces members of an object until the current test ends. The object may be `process`,
 * `process.env` or the default export of a built-in module, whose named exports then change too. Undefined removes a
 * member. Call this in the body of `describe`.
 */
export function pretending(): (target: object, members: Readonly<Record<string, unknown>>) => void {
  const originals: [target: object, key: string, value: unknown][] = [];
  const set = (target: object, key: string, value: unknown): boolean =>
    value === undefined ? Reflect.deleteProperty(target, key) : Reflect.set(target, key, value);
  afterEach(() => {
    for (const original of originals.splice(0).reverse()) set(...original);
    syncBuiltinESMExports();
  });
  return (target, members) => {
    for (const [key, value] of Object.entries(members)) {
      originals.push([target, key, Reflect.get(target, key)]);
      set(target, key, value);
    }
    syncBuiltinESMExports();
  };
}

/** Returns an error like those of node:fs. */
export function systemError(code: string): NodeJS.ErrnoException {
  return Object.assign(new Error(code), { code });
}
