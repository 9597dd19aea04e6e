/** @deprecated It has no effect: the packages export their bundles. */
export function useBundles(): ReadonlyMap<string, string> {
  return new Map();
}
