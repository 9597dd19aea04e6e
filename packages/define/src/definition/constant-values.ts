/*
 * Tells whether a function always returns the same value. The function receives only the true time and true random
 * numbers, because a generator of ids may remember what it has read.
 */
import nodeCrypto from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';

/** A function may hold its own reference to a source of random numbers. Even a coin does not agree so often. */
const CALLS = 32;
/** Bounds the wait for the next millisecond, because a test may have stopped the clock. */
const MAX_CLOCK_READS = 100_000;

type Callable = (...args: unknown[]) => unknown;

/**
 * Returns the value of each function. It is undefined if the function throws, reads the clock or random numbers, or
 * returns different values in different milliseconds.
 */
export function constantValues(functions: readonly (() => unknown)[]): unknown[] {
  if (functions.length === 0) return [];
  const valueOf = (evaluate: () => unknown): unknown => attempt(() => structuredClone(evaluate()));
  // These calls are not observed. If a function remembers its result, it must not matter who has called it first.
  const values = functions.map(valueOf);
  for (let reads = 0, start = Date.now(); reads < MAX_CLOCK_READS && Date.now() === start;) reads++;
  let hasRead = false;
  const restore = observeSources(() => (hasRead = true));
  try {
    return values.map((value, at) => {
      hasRead = false;
      for (let call = 0; call < CALLS; call++)
        if (value === undefined || !isDeepStrictEqual(valueOf(functions[at]!), value) || hasRead)
          return undefined;
      return value;
    });
  } finally {
    restore();
  }
}

/** Reports each use of a clock or of random numbers, until the returned function is called. */
function observeSources(onRead: () => void): () => void {
  const undo: (() => void)[] = [];
  const replace = (holder: object, key: string, descriptor: PropertyDescriptor): void => {
    const original = Reflect.getOwnPropertyDescriptor(holder, key);
    Reflect.defineProperty(holder, key, { configurable: true, ...descriptor });
    undo.push(() =>
      original ? Reflect.defineProperty(holder, key, original) : Reflect.deleteProperty(holder, key),
    );
  };
  const observed = (source: Callable, reads = (_args: unknown[]) => true): Callable =>
    new Proxy(source, {
      apply(_, self, args: unknown[]) {
        if (reads(args)) onRead();
        return Reflect.apply(source, self, args);
      },
      // Only `Date` is a class, and with arguments it denotes a fixed moment.
      construct(_, args: unknown[], target) {
        if (args.length === 0) onRead();
        return Reflect.construct(source, args, target) as object;
      },
    });
  const observe = (
    holder: object | undefined,
    keys: readonly string[],
    reads?: (args: unknown[]) => boolean,
  ): void => {
    for (const key of keys) {
      const source: unknown = holder && Reflect.get(holder, key);
      if (typeof source === 'function')
        replace(holder!, key, { value: observed(source as Callable, reads), writable: true });
    }
  };
  observe(Date, ['now']);
  observe(globalThis, ['Date']);
  observe(performance, ['now']);
  observe(process.hrtime, ['bigint']);
  observe(process, ['hrtime', 'uptime']);
  const { Temporal } = globalThis as { Temporal?: { Now: object } };
  observe(Temporal?.Now, ['instant', 'zonedDateTimeISO', 'plainDateTimeISO', 'plainDateISO', 'plainTimeISO']);
  observe(Math, ['random']);
  observe(globalThis.crypto, ['getRandomValues', 'randomUUID']);
  observe(nodeCrypto, ['randomBytes', 'randomFillSync', 'randomInt', 'randomUUID']);

  // Without a date, these two format the present.
  const lacksDate = ([date]: unknown[]): boolean => date === undefined;
  const formats = Intl.DateTimeFormat.prototype;
  observe(formats, ['formatToParts'], lacksDate);
  const format = Reflect.getOwnPropertyDescriptor(formats, 'format')?.get;
  if (format !== undefined)
    replace(formats, 'format', {
      get() {
        return observed(Reflect.apply(format, this, []) as Callable, lacksDate);
      },
    });
  return () => undo.forEach((step) => step());
}
