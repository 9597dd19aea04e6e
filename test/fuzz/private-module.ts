/** Loads a built module that its package does not export. This file runs in test/dist-test/fuzz. */
export function privateModule<T>(name: string, module: string): Promise<T> {
  return import(new URL(`../../../packages/${name}/dist/${module}.js`, import.meta.url).href) as Promise<T>;
}
