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
  const restore = (): void => {
    for (const original of originals.splice(0).reverse()) set(...original);
    syncBuiltinESMExports();
  };
  // The reporter writes each result to a file before `afterEach` runs, so it would call the replacements.
  beforeEach(function () {
    const test = this.currentTest!;
    const body = test.fn as Mocha.AsyncFunc;
    test.fn = async function (this: Mocha.Context): Promise<void> {
      try {
        await body.call(this);
      } finally {
        restore();
      }
    };
  });
  afterEach(restore);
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
