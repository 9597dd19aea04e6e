/**
 * `node scripts/build/source-hash.mjs FOLDER` prints a hash of the sources of the addon in that folder. It is compiled
 * into the prebuilt files, so that a test can tell whether they belong to these sources.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const [folder] = process.argv.slice(2);
const hash = createHash('sha256');
for (const name of readdirSync(folder).sort()) {
  if (/\.(cc|h|gyp)$/.test(name)) hash.update(readFileSync(join(folder, name)));
}
console.log(hash.digest('hex').slice(0, 16));
