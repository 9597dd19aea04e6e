/** The manual and the files that it links, as `files` in package.json lists them. */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { root } from './ready.mjs';

/** npm packs these whatever `files` says. */
const ALWAYS = ['README.md', 'LICENSE'];
const CODE = /^(bin|dist)(\/|$)/;

/** Lists the documents that the npm package and the system package ship, by their paths from the root. */
export function shippedDocuments() {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const excluded = files.filter((pattern) => pattern.startsWith('!')).map((pattern) => pattern.slice(1));
  /** @type {(path: string, pattern: string[]) => string[]} */
  const expand = (path, [part, ...rest]) => {
    if (excluded.some((pattern) => matchesGlob(path, pattern))) return [];
    if (!statSync(join(root, path)).isDirectory()) return part === undefined ? [path] : [];
    const names = readdirSync(join(root, path)).filter((name) => matchesGlob(name, part ?? '*'));
    return names.flatMap((name) => expand(join(path, name), rest));
  };
  const included = files.filter((pattern) => !pattern.startsWith('!') && !CODE.test(pattern));
  return [...ALWAYS, ...included].flatMap((pattern) => expand('.', pattern.split('/')));
}
