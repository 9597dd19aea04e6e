/*
 * Jest runs each test file in a realm of its own, with its own `Date`, `Error` and other classes, while Coterie runs
 * in the outer realm. Jest evaluates this module in the test's realm. The classes of that realm stay as they are.
 */
const ERRORS = ['Error', 'RangeError', 'ReferenceError', 'SyntaxError', 'TypeError'] as const;
const CLASSES = ['Date', 'Map', 'Set', ...ERRORS] as const;

/**
 * Makes the data and the errors that a test receives from Coterie instances of the test's classes.
 * @param outer the global object of the outer realm
 * @param exported the exports of an entry point of Coterie
 */
export = function bridgeRealms(outer: typeof globalThis, exported: object): void {
  const counterparts = new Map<unknown, object>([
    [outer.Object.prototype, Object.prototype],
    [outer.Array.prototype, Array.prototype],
  ]);
  for (const name of CLASSES) {
    const [theirs, ours] = [outer[name], prototypeOf(globalThis[name])];
    counterparts.set(theirs.prototype, ours);
    // Coterie's own `instanceof` has to accept the objects of both realms. Subclasses inherit this method.
    function hasInstance(this: { prototype: object }, value: unknown): boolean {
      return inherits(value, this.prototype) || (this === theirs && inherits(value, ours));
    }
    Object.defineProperty(theirs, Symbol.hasInstance, { value: hasInstance, configurable: true });
  }

  function adopt(whole: unknown): void {
    // A state may be cyclic, or too deep for recursion.
    const parts = new Set([whole]);
    for (const part of parts) {
      if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) continue;
      const counterpart = counterparts.get(Reflect.getPrototypeOf(part));
      if (counterpart !== undefined) Reflect.setPrototypeOf(part, counterpart);
      const isCollection = part instanceof Map || part instanceof Set;
      for (const inner of isCollection ? [...part.entries()].flat() : Object.values(part)) parts.add(inner);
    }
  }
  // `inProgramRealm` of @coterie/define calls this. A worker of Jest runs one test file at a time.
  Reflect.set(outer, Symbol.for('@coterie/adopt@1'), adopt);

  for (const type of Object.values(exported) as unknown[]) {
    if (typeof type === 'function' && Reflect.getPrototypeOf(type) === outer.Error)
      Reflect.setPrototypeOf(type.prototype as object, Error.prototype);
  }
};

function inherits(value: unknown, prototype: object): boolean {
  return Object.prototype.isPrototypeOf.call(prototype, value as object);
}

/** Fake timers replace `Date` with a subclass. */
function prototypeOf(type: { readonly prototype: object; readonly isFake?: boolean }): object {
  return type.isFake ? Reflect.getPrototypeOf(type.prototype)! : type.prototype;
}
