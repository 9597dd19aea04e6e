import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';

export type Dependencies = Record<string, string>;

export interface PackageJson {
  readonly name: string;
  readonly version: string;
  readonly files?: readonly string[];
  readonly exports?: Readonly<Record<string, unknown>>;
  dependencies?: Dependencies;
  optionalDependencies?: Dependencies;
  devDependencies?: Dependencies;
  overrides?: Record<string, unknown>;
}

/** @throws CoterieError COTERIE_E_PROJECT */
export function readPackageJson(folder: string): PackageJson {
  const file = join(folder, 'package.json');
  try {
    return JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')) as PackageJson;
  } catch (cause) {
    throw new CoterieError('COTERIE_E_PROJECT', `${file} cannot be read: ${(cause as Error).message}`, {
      cause,
    });
  }
}

export function textOfJson(json: object): string {
  return `${JSON.stringify(json, undefined, 2)}\n`;
}

export function writePackageJson(folder: string, json: object): void {
  writeFileSync(join(folder, 'package.json'), textOfJson(json));
}
