import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { decodeText, isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import { parseJson } from '@coterie/sdk/internal';
import { ancestors } from './install/files.js';

export type Dependencies = Record<string, string>;

export interface PackageJson {
  readonly name: string;
  readonly version: string;
  readonly files?: readonly string[];
  readonly bundleDependencies?: unknown;
  readonly workspaces?: unknown;
  readonly packageManager?: string;
  coterie?: { kind?: string; replace?: Record<string, string>; providers?: Record<string, string> };
  dependencies?: Dependencies;
  optionalDependencies?: Dependencies;
  devDependencies?: Dependencies;
  peerDependencies?: Dependencies;
  peerDependenciesMeta?: Record<string, { optional?: boolean }>;
  overrides?: Record<string, unknown>;
  resolutions?: Record<string, unknown>;
}

/** @throws CoterieError COTERIE_E_PROJECT */
export function readPackageJson(folder: string): PackageJson {
  const file = join(folder, 'package.json');
  try {
    return parseJson(decodeText(readFileSync(file))) as PackageJson;
  } catch (cause) {
    throw new CoterieError(
      'COTERIE_E_PROJECT',
      `${file} ${cause instanceof SyntaxError ? '' : 'cannot be read: '}${(cause as Error).message}`,
      {
        cause,
      },
    );
  }
}

/** Returns the package.json of the package that a project imports by this name. */
export function installedPackage(name: string, project: string): PackageJson | undefined {
  const installed = [project, ...ancestors(project)]
    .map((folder) => join(folder, 'node_modules', name))
    .find((path) => existsSync(path));
  return installed === undefined ? undefined : readPackageJson(installed);
}

export function textOfJson(json: object): string {
  return `${JSON.stringify(json, undefined, 2)}\n`;
}

/** Keeps the indentation and the line ends, and leaves an unchanged file alone. */
export function editPackageJson(folder: string, edit: (json: PackageJson) => void): void {
  const file = join(folder, 'package.json');
  const json = readPackageJson(folder);
  const before = JSON.stringify(json);
  edit(json);
  for (const key of ['overrides', 'resolutions'] as const)
    if (Object.keys(json[key] ?? {}).length === 0) delete json[key];
  if (JSON.stringify(json) === before) return;
  const text = decodeText(readFileSync(file));
  if (isMisdecoded(text))
    throw new CoterieError('COTERIE_E_PROJECT', `${file} ${NOT_TEXT}, so an edit would damage it`);
  const indentation = /^[ \t]+/m.exec(text)?.[0] ?? 2;
  writeFileSync(file, withLineEndsOf(text, `${JSON.stringify(json, undefined, indentation)}\n`));
}

export function withLineEndsOf(original: string, text: string): string {
  return original.includes('\r\n') ? text.replaceAll(/\r?\n/g, '\r\n') : text;
}

export function dependenciesOf(json: PackageJson): Dependencies {
  return { ...json.devDependencies, ...json.optionalDependencies, ...json.dependencies };
}

/** The absolute path of a local dependency of the package in `folder`; undefined for any other. */
export function pathOf(spec: string | undefined, folder: string): string | undefined {
  const path = /^(?:file:|link:|portal:|(?=\.{0,2}\/))(.+)/.exec(spec ?? '')?.[1];
  return path === undefined ? undefined : resolve(folder, path);
}

export function specOf(path: string, folder: string): string {
  return `file:${relative(folder, path)}`;
}
