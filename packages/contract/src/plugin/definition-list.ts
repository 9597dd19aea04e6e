/** Every copy of the SDK, also one of an earlier release, adds its definitions of engines to this list if it exists. */
const DEFINED = Symbol.for('@coterie/sdk/defined@1');
const collector = globalThis as { [DEFINED]?: unknown[] };

/** Starts to collect the definitions of this thread, unless that has begun. */
export function collectDefinitions(): void {
  collector[DEFINED] ??= [];
}

/** Returns the list, or undefined if this thread does not collect definitions. */
export function collectedDefinitions<T>(): T[] | undefined {
  return collector[DEFINED] as T[] | undefined;
}
