import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Header } from 'tar/header';
import { globSync } from 'tinyglobby';
import type { LocalPackage } from './local-packages.js';
import { TEMPLATES } from './templates.js';

const BLOCK_BYTES = 512;

/**
 * Returns the tarball of an installed or built package. `npm pack` takes seconds, and runs the package's scripts, which write into
 * a folder that may be read-only, or in use.
 */
export function pack({ path, json }: LocalPackage): Buffer {
  const own = entries(path, ['package.json', ...(json.files ?? []), '!templates'], 'package');
  const templates = json.name === 'create-coterie' ? entries(TEMPLATES, ['**'], 'package/templates') : [];
  return gzipSync(Buffer.concat([...own, ...templates, Buffer.alloc(2 * BLOCK_BYTES)]));
}

function entries(cwd: string, patterns: string[], prefix: string): Buffer[] {
  return globSync(patterns, { cwd, dot: true })
    .sort()
    .flatMap((path) => {
      const data = readFileSync(join(cwd, path));
      const mode = statSync(join(cwd, path)).mode & 0o100 ? 0o755 : 0o644;
      const header = new Header({
        path: `${prefix}/${path}`,
        type: 'File',
        size: data.length,
        mode,
        mtime: new Date(0),
      });
      const block = Buffer.alloc(BLOCK_BYTES);
      if (header.encode(block)) throw new Error(`the name ${path} does not fit into a tar header`);
      return [block, data, Buffer.alloc(-data.length & (BLOCK_BYTES - 1))];
    });
}
