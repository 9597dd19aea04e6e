const BUILT_INS = [Object, Array, Map, Set, Date, Uint8Array];
const LOCAL = new Map<string, unknown>(BUILT_INS.map((type) => [String(type), type.prototype]));

/**
 * Like `Object.getPrototypeOf`, but gives this realm's prototype for plain data of another. Jest runs tests in a
 * context of their own, and Coterie outside of it.
 */
export function prototypeOf(value: object): unknown {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null || prototype instanceof Object) return prototype;
  const type = (prototype as object).constructor;
  // The source text of a built-in class is the same in all realms, and no program can write it.
  const isOwn = typeof type === 'function' && type.prototype === prototype;
  return (isOwn && LOCAL.get(Function.prototype.toString.call(type))) || prototype;
}
