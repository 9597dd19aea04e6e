import { objectOrEmpty } from './json.js';

/** Returns an export of an imported module. Node.js does not detect all names of a CommonJS module. */
export function exportOf(module: unknown, name: string): unknown {
  const exports = objectOrEmpty(module);
  return exports[name] ?? (exports['default'] as typeof exports | null | undefined)?.[name];
}
