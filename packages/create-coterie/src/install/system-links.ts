import { statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { attempt } from '@coterie/sdk/internal';
import { dependenciesOf, pathOf, readPackageJson, textOfJson } from '../package-json.js';
import { textOf } from './files.js';
import { OWN_NAME } from './own-packages.js';

interface LockFile {
  readonly packages?: Record<string, { link?: boolean; resolved?: string; version?: string }>;
}

const EMPTY_LOCK = '{ "lockfileVersion": 3, "packages": {} }';

/**
 * Enters the links to the system package's SDK into npm's lock file. npm crashes if one run places a link and then a
 * plugin whose peer it is. It would place them in every change, because the recorded paths are relative to the original.
 */
export function lockSystemLinks(root: string): void {
  const links = Object.entries(dependenciesOf(readPackageJson(root)))
    .filter(([name, spec]) => OWN_NAME.test(name) && spec.startsWith('file:/'))
    .map(([name, spec]) => ({ key: `node_modules/${name}`, folder: pathOf(spec, root)! }))
    .filter(({ folder }) => attempt(() => statSync(folder).isDirectory()));
  if (links.length === 0) return;
  const file = join(root, 'package-lock.json');
  const text = textOf(file) || textOf(join(root, 'node_modules/.package-lock.json')) || EMPTY_LOCK;
  const lock = attempt(() => JSON.parse(text) as LockFile);
  // npm repairs a file that is damaged or has its oldest format.
  if (lock?.packages === undefined) return;
  const { packages } = lock;
  for (const { key, folder } of links) {
    const resolved = relative(root, folder);
    const former = packages[key]?.resolved ?? resolved;
    // An upgrade of the system package changes the version behind the link.
    const target = { ...packages[former], version: readPackageJson(folder).version };
    delete packages[former];
    packages[resolved] = target;
    packages[key] = { resolved, link: true };
  }
  writeFileSync(file, textOfJson(lock));
}
