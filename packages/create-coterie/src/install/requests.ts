import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import { list } from 'tar/list';
import { readPackageJson, specOf } from '../package-json.js';

/** A package that the user wants to add. */
export interface Request {
  /** The argument for the package manager. */
  readonly arg: string;
  /** The package's name; undefined for a URL, whose package is only known once it is installed. */
  readonly name: string | undefined;
  /** The tarball or folder of a local package. */
  readonly path?: string;
}

/** @param given a name, a URL, or a path from the project @throws CoterieError COTERIE_E_INSTALL, COTERIE_E_PROJECT */
export function requestOf(given: string, project: string): Request {
  const [, alias, file = ''] = /^(?:(?:(.+)@)?file:)?(.*)$/s.exec(given)!;
  const found = resolve(project, file);
  const isPath = file !== given || /^[./]|\.(tgz|tar|tar\.gz)$/.test(file);
  // npm would call a missing tarball corrupted. Flags, URLs and aliases are the package manager's to judge.
  if (isPath && !existsSync(found) && /^(\.|\/(?!\/)|[^-~:@/][^:@]*$)/.test(file))
    throw new CoterieError('COTERIE_E_INSTALL', `${file} does not exist`);
  if (!isPath || !existsSync(found))
    return { arg: given, name: /^(?!git@.*:)((?:@[\w.-]+\/)?\w[\w.-]*)(@|$)/.exec(given)?.[1] };
  const path = join(realpathSync(dirname(found)), basename(found));
  const isFolder = statSync(path).isDirectory();
  const name = alias ?? (isFolder ? readPackageJson(path).name : nameInTarball(path));
  if (typeof name !== 'string') throw new CoterieError('COTERIE_E_INSTALL', `${path} is no npm package`);
  return { arg: `${name}@${specOf(path, realpathSync(project))}`, name, path };
}

function nameInTarball(file: string): unknown {
  return attempt(() => {
    const chunks: Buffer[] = [];
    list({
      file,
      sync: true,
      filter: (path) => /^[^/]+\/package\.json$/.test(path),
      onReadEntry: (entry) => entry.on('data', (chunk) => chunks.push(Buffer.from(chunk))),
    });
    return (JSON.parse(new TextDecoder().decode(Buffer.concat(chunks))) as { name?: unknown }).name;
  });
}
