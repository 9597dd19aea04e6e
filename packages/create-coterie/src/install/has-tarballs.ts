import { readFileSync } from 'node:fs';
import { attempt } from '@coterie/sdk/internal';
import { dependenciesOf, installedPackage, pathOf, readPackageJson } from '../package-json.js';
import { withLocalDependencies } from './local-dependencies.js';
import { packageJsonIn, requestOf } from './requests.js';

/** Whether `addPlugins` has installed tarballs with this content. Their names and versions do not prove that. */
export function hasTarballs(project: string, tarballs: readonly string[]): boolean {
  const check = (): boolean => {
    const specs = dependenciesOf(readPackageJson(project));
    const given = tarballs.map((path) => requestOf(path, project));
    return withLocalDependencies(given, project).requests.every(
      ({ name, path, repacked }) =>
        readFileSync(pathOf(specs[name!], project)!).equals(repacked ?? readFileSync(path!)) &&
        installedPackage(name!, project)?.version === packageJsonIn(path!)?.version,
    );
  };
  return attempt(check) ?? false;
}
