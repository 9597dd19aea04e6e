import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.js';

let hashed: number | undefined;

/**
 * `$COTERIE_SEED`, or a positive integer that follows from the sources of the packages. So each change of the product
 * explores something new, and the same code repeats the same run.
 */
export function sourceSeed(): number {
  const given = process.env['COTERIE_SEED'];
  if (!given) return (hashed ??= hashSources());
  if (!/^\d{1,15}$/.test(given)) throw new Error(`COTERIE_SEED must be a whole number, not "${given}".`);
  return Number(given);
}

/** Reads the folders instead of asking git, because some tests run in a copy of the tree. */
function hashSources(): number {
  const hash = createHash('sha256');
  const visit = (folder: string, isSource: boolean): void => {
    for (const entry of readdirSync(folder, { withFileTypes: true }).sort((a, b) =>
      a.name < b.name ? -1 : 1,
    )) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && (isSource || ['src', 'native'].includes(entry.name))) {
        if (entry.name !== 'build') visit(path, true);
      } else if (isSource && /\.(ts|c|cc|h)$/.test(entry.name)) hash.update(readFileSync(path));
    }
  };
  for (const name of readdirSync(join(ROOT, 'packages')).sort()) visit(join(ROOT, 'packages', name), false);
  return 1 + (hash.digest().readUInt32BE() % 1_000_000_000);
}
