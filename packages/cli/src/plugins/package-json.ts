import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageFiles, readPackageJson, whyUnreadable } from '@coterie/core/project';
import { CoterieError } from '@coterie/sdk';

/** @throws CoterieError COTERIE_E_PROJECT if the folder has a package.json that is no JSON object */
export function checkPackageJson(folder: string): void {
  if (existsSync(join(folder, 'package.json')) && readPackageJson(folder, packageFiles) === undefined)
    throw new CoterieError('COTERIE_E_PROJECT', whyUnreadable(folder, packageFiles));
}
