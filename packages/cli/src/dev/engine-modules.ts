import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '@coterie/sdk/internal';

const MODULE = /(?<!\.(d|test|spec))\.[cm]?[jt]s$/;
const SKIPPED = /^(\..*|node_modules|tests?|__tests__|dist-test|coverage)$/;
/** Also as TypeScript compiles it to CommonJS. */
const DEFINES = /\bdefineEngine\)?\s*[(<]/;
/** To import such a module would start the program. */
const JOINS = /\bjoin\b[^;{}]*\}\s*(from|=\s*require\()\s*['"](coterie|@coterie\/member)['"]/;

/**
 * The modules of a project that call `defineEngine`, as source and as built. It skips tests, programs and other
 * packages.
 */
export function engineModules(folder: string, isTop = true): string[] {
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  if (!isTop && entries.some(({ name }) => name === 'package.json')) return [];
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (SKIPPED.test(entry.name)) return [];
    if (entry.isDirectory()) return engineModules(path, false);
    const code =
      (entry.isFile() && MODULE.test(entry.name) && attempt(() => readFileSync(path, 'utf8'))) || '';
    return DEFINES.test(code) && !JOINS.test(code) ? [path] : [];
  });
}
