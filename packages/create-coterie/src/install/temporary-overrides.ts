import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import satisfies from 'semver/functions/satisfies.js';
import { dependenciesOf, pathOf, readPackageJson, specOf, type Dependencies } from '../package-json.js';
import { textOf } from './files.js';
import { HOST, OWN_NAME, setOverrides, usesRegistry } from './own-packages.js';
import type { PackageManager } from './package-manager.js';
import type { Workspace } from './workspace.js';

/** No setting disables the registry for a name without a scope, so these are overridden by a missing file. */
const UNSCOPED = [HOST, 'create-coterie'];
const MISSING = 'coterie-is-not-in-this-project';
/** What pnpm and yarn 1 record of such an override, even if no package needs it. */
const UNUSED_RECORD = new RegExp(
  `^  [\\w-]+: link:${MISSING}\\n|^"[\\w-]+@link:${MISSING}":\\n(  .*\\n)*\\n?`,
  'gm',
);

interface LockedPackage {
  readonly version?: string;
  readonly link?: boolean;
  readonly resolved?: string;
  readonly dependencies?: Dependencies;
  readonly peerDependencies?: Dependencies;
}

/**
 * Runs the package manager with overrides that cannot stay in the project: they would break npm 9.2, or keep the user
 * from installing `coterie`.
 * @param args its arguments; a package among them is not overridden
 */
export function withTemporaryOverrides(
  workspace: Workspace,
  manager: PackageManager,
  args: readonly string[],
  run: () => void,
): void {
  if (usesRegistry(workspace)) return run();
  const { root } = workspace;
  const isNpm = manager.name === 'npm';
  const listed = listedSpecs(workspace);
  const specs: Dependencies = {};
  for (const name of UNSCOPED)
    if (!listed.has(name)) specs[name] = isNpm ? `file:${MISSING}.tgz` : `link:${MISSING}`;
  if (isNpm && manager.hasVersion('>=9.4'))
    for (const [name, [spec, ...others]] of listed) if (others.length === 0) specs[name] = spec!;
  const own = readPackageJson(root)[isNpm ? 'overrides' : 'resolutions'] ?? {};
  for (const name of Object.keys(specs))
    if (name in own || args.some((arg) => arg === name || arg.startsWith(`${name}@`))) delete specs[name];

  setOverrides(root, manager, specs);
  run();
  const needed = isNpm ? unsatisfiedNames(root) : [];
  const unneeded = Object.keys(specs).filter((name) => !needed.includes(name));
  setOverrides(root, manager, Object.fromEntries(unneeded.map((name) => [name, undefined])));
  if (!isNpm) cleanLockFile(join(root, manager.name === 'pnpm' ? 'pnpm-lock.yaml' : 'yarn.lock'), unneeded);
}

/** How the packages of the workspace depend on each of ours, as seen from the root. */
function listedSpecs({ root, packages }: Workspace): Map<string, Set<string>> {
  const listed = new Map<string, Set<string>>();
  for (const folder of packages)
    for (const [name, spec] of Object.entries(dependenciesOf(readPackageJson(folder)))) {
      if (!OWN_NAME.test(name)) continue;
      const path = folder === root ? undefined : pathOf(spec, folder);
      listed.set(
        name,
        (listed.get(name) ?? new Set<string>()).add(path === undefined ? spec : specOf(path, root)),
      );
    }
  return listed;
}

/** Finds what a third party wants in another version than npm has installed. `npm ci` needs the override then. */
function unsatisfiedNames(root: string): string[] {
  const { packages = {} } = JSON.parse(textOf(join(root, 'node_modules/.package-lock.json')) || '{}') as {
    packages?: Record<string, LockedPackage>;
  };
  const versionOf = (entry: LockedPackage | undefined): string | undefined =>
    (entry?.link ? packages[entry.resolved!] : entry)?.version;
  return Object.entries(packages)
    .filter(([path]) => path.includes('node_modules/') && !OWN_NAME.test(path.split('node_modules/').at(-1)!))
    .flatMap(([, entry]) => Object.entries({ ...entry.peerDependencies, ...entry.dependencies }))
    .filter(([name, range]) => {
      const version = OWN_NAME.test(name) ? versionOf(packages[`node_modules/${name}`]) : undefined;
      return version !== undefined && !satisfies(version, range);
    })
    .map(([name]) => name);
}

function cleanLockFile(file: string, missing: readonly string[]): void {
  const text = textOf(file);
  if (!text.includes(MISSING)) return;
  const cleaned = text.replaceAll(UNUSED_RECORD, '').replace(/^overrides:\n\n/m, '');
  if (cleaned.includes(MISSING) || missing.some((name) => new RegExp(`^"?${name}@`, 'm').test(cleaned)))
    throw new CoterieError(
      'COTERIE_E_INSTALL',
      `a package depends on ${missing.join(' or ')}, which this project lacks: a plugin has to import @coterie/sdk instead`,
    );
  writeFileSync(file, cleaned);
}
