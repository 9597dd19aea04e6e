/** Returns whether a value is an object in the sense of JSON, and thus neither null nor an array. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Whether the value maps names to packages, as the options `replace` and `providers` do. */
export function isChoice(value: unknown): value is Readonly<Record<string, string>> {
  return isObject(value) && Object.values(value).every((name) => typeof name === 'string');
}
