// Prints a hash of everything the addon is built from. It is compiled in, so that a test can tell whether
// the shipped prebuilds belong to these sources.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const hash = createHash('sha256');
for (const name of readdirSync(import.meta.dirname).sort()) {
  if (/\.(cc|h|gyp)$/.test(name)) hash.update(readFileSync(join(import.meta.dirname, name)));
}
console.log(hash.digest('hex').slice(0, 16));
