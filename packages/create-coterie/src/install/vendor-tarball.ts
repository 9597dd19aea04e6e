import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { specOf } from '../package-json.js';
import type { Request } from './requests.js';

export const TARBALL_EXTENSION = /\.(tgz|tar|tar\.gz)$/;

/**
 * Copies a requested tarball into the project, because every later installation reads it again, also on other machines.
 * @returns the argument for the package manager
 */
export function vendorTarball({ arg, name, path, repacked }: Request, project: string): string {
  if (path === undefined || statSync(path).isDirectory()) return arg;
  const content = repacked ?? readFileSync(path);
  const stem = join(project, 'vendor', basename(path).replace(TARBALL_EXTENSION, ''));
  const extension = (repacked ? undefined : TARBALL_EXTENSION.exec(path)?.[0]) ?? '.tgz';
  let copy = stem + extension;
  // Package managers cache a tarball by its path, and the user may need the earlier one to roll back.
  if (existsSync(copy) && !readFileSync(copy).equals(content))
    copy = `${stem}-${createHash('sha256').update(content).digest('hex').slice(0, 8)}${extension}`;
  makeFolderSync(join(project, 'vendor'));
  if (!existsSync(copy)) writeFileSync(copy, content);
  return `${name}@${specOf(copy, project)}`;
}
