import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import { unpack } from '../pack.js';
import { readPackageJson, specOf, type PackageJson } from '../package-json.js';

/** A package that the user wants to add. */
export interface Request {
  /** The argument for the package manager. */
  readonly arg: string;
  /** The package's name; undefined for a URL, whose package is only known once it is installed. */
  readonly name: string | undefined;
  /** The tarball or folder of a local package. */
  readonly path?: string;
  /** The content to install instead of the tarball's own. */
  readonly repacked?: Buffer;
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
  const name = alias ?? (isFolder ? readPackageJson(path).name : packageJsonIn(path)?.name);
  if (typeof name !== 'string') throw new CoterieError('COTERIE_E_INSTALL', `${path} is no npm package`);
  return { arg: `${name}@${specOf(path, realpathSync(project))}`, name, path };
}

/** Returns undefined if the file is no tarball of a package. */
export function packageJsonIn(file: string): PackageJson | undefined {
  return attempt(() => {
    // Reading a FIFO would block.
    if (!statSync(file).isFile()) return undefined;
    const [json] = unpack(file, (path) => path === 'package.json');
    return JSON.parse(new TextDecoder().decode(json!.data)) as PackageJson;
  });
}
