import { ROOT_URL } from '@coterie/test-support';

/** Loads a built module that its package does not export. */
export function privateModule<T>(name: string, module: string): Promise<T> {
  return import(new URL(`packages/${name}/dist/${module}.js`, ROOT_URL).href) as Promise<T>;
}
