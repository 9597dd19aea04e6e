const BUILT_INS = [Object, Array, Map, Set, Date, Uint8Array];
const LOCAL = new Map<string, unknown>(BUILT_INS.map((type) => [String(type), type.prototype]));
/** Under jsdom, the global Uint8Array is of another realm than the one that the functions of Node.js return. */
const NODE_BYTES = Reflect.getPrototypeOf(Buffer.prototype);

/**
 * Like `Object.getPrototypeOf`, but gives this realm's prototype for plain data of another. Jest runs tests in a
 * context of their own, and Coterie outside of it.
 */
export function prototypeOf(value: object): unknown {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === NODE_BYTES) return Uint8Array.prototype;
  if (prototype === Object.prototype || prototype === null || prototype instanceof Object) return prototype;
  const type = (prototype as object).constructor;
  // The source text of a built-in class is the same in all realms, and no program can write it.
  const isOwn = typeof type === 'function' && type.prototype === prototype;
  return (isOwn && LOCAL.get(Function.prototype.toString.call(type))) || prototype;
}

const ADOPT = Symbol.for('@coterie/adopt@1');

/**
 * Prepares a value that Coterie has just created for the program's code. Under Jest, the value becomes an instance of
 * the test's own classes: `src/jest-realm.cts` of the package `coterie` provides that function. Elsewhere, nothing changes.
 */
export function inProgramRealm<T>(value: T): T {
  (globalThis as { [ADOPT]?: (value: unknown) => void })[ADOPT]?.(value);
  return value;
}
