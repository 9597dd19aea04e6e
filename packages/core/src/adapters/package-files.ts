import { readFileSync, realpathSync } from 'node:fs';
import { decodeText } from '@coterie/contract/host';
import { attempt } from '@coterie/contract/internal';
import type { PackageFiles } from '../plugins/plugin-package.js';

/** Reads the installed packages. A file that cannot be read counts as missing. */
export const packageFiles: PackageFiles = {
  readFile: (path) => attempt(() => decodeText(readFileSync(path))),
  realpath: (path) => attempt(() => realpathSync(path)),
};
