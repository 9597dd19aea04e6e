import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { builtBy } from './checkout.js';

/** The path of the tarball that a release of this clone would have. */
export function releaseTarball(): string {
  const folder = builtBy('tarball', 'file=$(npm run --silent tarball); mv "$file" "$0"');
  return join(folder, readdirSync(folder)[0]!);
}
