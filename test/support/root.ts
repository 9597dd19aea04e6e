import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The root of the repository. This file runs as test/support/dist/root.js. */
export const ROOT = resolve(import.meta.dirname, '../../..');
export const ROOT_URL = pathToFileURL(`${ROOT}/`);

/** The path of a program in C, in test/support/c. */
export function cSource(name: string): string {
  return join(ROOT, 'test/support/c', `${name}.c`);
}
