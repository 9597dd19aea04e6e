/**
 * The compiler leaves the output of a moved or deleted source in place, where it would still be loaded or run as a
 * test.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Removes from a folder what was compiled from files that no longer exist. Source maps say which those were. */
export function prune(output) {
  if (!existsSync(output)) return;
  const paths = readdirSync(output, { recursive: true, encoding: 'utf8' });
  for (const path of paths.filter((name) => name.endsWith('.js.map'))) {
    if (path.startsWith('bundle/')) continue;
    const map = join(output, path);
    const [source] = JSON.parse(readFileSync(map, 'utf8')).sources;
    if (existsSync(join(map, '..', source))) continue;
    for (const extension of ['.js', '.d.ts', '.d.ts.map', '.js.map'])
      rmSync(map.slice(0, -'.js.map'.length) + extension, { force: true });
  }
}
