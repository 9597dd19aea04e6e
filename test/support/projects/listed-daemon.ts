import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../index.js';

/** The dependencies of the daemon project that release 8205474 generates. */
export const RELEASED_DEPENDENCIES = [
  ...[
    'cli',
    'core',
    'engine-cfg',
    'engine-confdb',
    'engine-cpg',
    'engine-history',
    'engine-quorum',
    'engine-sam',
  ],
  ...['http', 'ipc-qb', 'metrics', 'transport-knet', 'transport-udp'],
];

/**
 * Writes the project of a daemon that has exactly these dependencies, and returns its folder.
 * @param own the folders of packages that are copied in. The others are those of this repository.
 */
export function listedDaemon(folder: string, ours: readonly string[], own: readonly string[] = []): string {
  const modules = join(folder, 'node_modules');
  mkdirSync(join(modules, '@coterie'), { recursive: true });
  const names = own.map((from) => {
    const { name } = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8')) as { name: string };
    cpSync(from, join(modules, name), {
      recursive: true,
      filter: (path) => !/\/(src|test|dist-test|build)$/.test(path),
    });
    return name;
  });
  const listed = ours.map((name) => `@coterie/${name}`);
  // What the copies import is installed, but not listed.
  for (const name of [...listed, '@coterie/sdk', '@coterie/udp-sockets'])
    symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  const dependencies = Object.fromEntries([...listed, ...names].map((name) => [name, '*']));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies }));
  return folder;
}
