/*
 * The names of Coterie's packages are not registered, so anybody could publish under them. These settings keep package
 * managers from asking a registry for them, whoever depends on them.
 */
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import validRange from 'semver/ranges/valid.js';
import type { Document } from 'yaml';
import {
  dependenciesOf,
  editPackageJson,
  pathOf,
  readPackageJson,
  specOf,
  type Dependencies,
} from '../package-json.js';
import { textOf } from './files.js';
import type { PackageManager } from './package-manager.js';
import { PNPM_SETTINGS, PREBUILT } from './pnpm-settings.js';
import type { Workspace } from './workspace.js';
import { yamlLibrary } from './yaml.js';

export const HOST = 'coterie';
export const OWN_NAME = /^(@coterie\/[\w-]+|(create-)?coterie)$/;
export const ALIAS = /\/vendor\/alias-[\w.-]+\.tgz$/;

/**
 * npm looks up a package even if the project has it, and ignores the failure. This value is no URL, so that happens at
 * once and without the network. `overrides` would prevent the lookup, but npm 9.2 fails on any that is a file.
 * Without `://`, pnpm takes the path of a tarball for the registry's usual URL, and omits it from the lock file.
 */
export const NO_REGISTRY = `# Coterie's packages are in no registry. "Invalid URL" means that a package needs one that this project lacks.
@coterie:registry=://none
`;

/** Whether the workspace gets Coterie from a registry of its choice. */
export function usesRegistry({ packages }: Workspace): boolean {
  const own = packages
    .flatMap((folder) => Object.entries(dependenciesOf(readPackageJson(folder))))
    .filter(([name]) => OWN_NAME.test(name));
  const isRange = (spec: string): boolean => validRange(spec) !== null || /^(catalog:.*|latest)$/.test(spec);
  const local = new Set(own.filter(([, spec]) => !isRange(spec)).map(([name]) => name));
  return own.some(([name]) => !local.has(name));
}

/** The absolute paths of the tarballs or folders from which the workspace has Coterie's packages, by name. */
export function sourcesOf({ packages }: Workspace): Map<string, string> {
  const sources = new Map<string, string>();
  for (const folder of packages)
    for (const [name, spec] of Object.entries(dependenciesOf(readPackageJson(folder)))) {
      const path = OWN_NAME.test(name) && name !== HOST ? pathOf(spec, folder) : undefined;
      const known = sources.get(name);
      if (path !== undefined && (known === undefined || (ALIAS.test(known) && !ALIAS.test(path))))
        sources.set(name, path);
    }
  return sources;
}

/** Writes the settings that also apply when the user runs the package manager. */
export function pinOwnPackages(workspace: Workspace, manager: PackageManager): void {
  const { root, packages } = workspace;
  if (!existsSync(join(root, 'package.json'))) writeFileSync(join(root, 'package.json'), '{}\n');
  if (manager.name === 'pnpm' && manager.hasVersion('>=11'))
    editYaml(join(root, PNPM_SETTINGS), (yaml) => {
      const key = ['allowBuilds', PREBUILT];
      if (typeof yaml.getIn(key) !== 'boolean') yaml.setIn(key, false);
    });
  if (usesRegistry(workspace)) return;
  const sources = sourcesOf(workspace);
  for (const folder of packages) unifyAliases(folder, sources);
  addSetting(root, '@coterie:registry', NO_REGISTRY);
  if (manager.dialect === 'berry')
    editYaml(join(root, '.yarnrc.yml'), (yaml) => {
      const key = ['npmScopes', 'coterie', 'npmRegistryServer'];
      if (!yaml.hasIn(key)) yaml.setIn(key, 'none');
    });
  const specs = Object.fromEntries([...sources].map(([name, path]) => [name, specOf(path, root)]));
  if (manager.name !== 'npm') setOverrides(root, manager, specs);
  // After an upgrade with another package manager, they would name deleted tarballs.
  if (hasPnpmOverrides(root)) setPnpmOverrides(root, specs);
}

/** Removes the overrides on which npm 9.2 fails. One for a package that nothing lists becomes a dependency. */
export function dropNpmOverrides(workspace: Workspace): void {
  if (usesRegistry(workspace)) return;
  const sources = sourcesOf(workspace);
  for (const folder of workspace.packages)
    editPackageJson(folder, (json) => {
      for (const [name, spec] of Object.entries(json.overrides ?? {})) {
        if (!OWN_NAME.test(name) || name === HOST || typeof spec !== 'string' || !spec.startsWith('file:'))
          continue;
        delete json.overrides![name];
        if (sources.has(name)) continue;
        (json.devDependencies ??= {})[name] = spec;
        // The SDK of the system package. npm 9.2 would copy it, and the copy would miss the upgrades.
        if (!spec.endsWith('.tgz')) addSetting(workspace.root, 'install-links', 'install-links=false\n');
      }
    });
}

/** Writes overrides where this package manager reads them. Undefined deletes one. */
export function setOverrides(root: string, manager: PackageManager, specs: Partial<Dependencies>): void {
  if (manager.name === 'pnpm' && (hasPnpmOverrides(root) || manager.hasVersion('>=11')))
    setPnpmOverrides(root, specs);
  else
    editPackageJson(root, (json) => {
      const overrides = (json[manager.name === 'npm' ? 'overrides' : 'resolutions'] ??= {});
      for (const [name, spec] of Object.entries(specs))
        if (spec === undefined) delete overrides[name];
        else overrides[name] = spec;
    });
}

function hasPnpmOverrides(root: string): boolean {
  return yamlLibrary()
    .parseDocument(textOf(join(root, PNPM_SETTINGS)))
    .has('overrides');
}

function setPnpmOverrides(root: string, specs: Partial<Dependencies>): void {
  editYaml(join(root, PNPM_SETTINGS), (yaml) => {
    for (const [name, spec] of Object.entries(specs))
      if (spec === undefined) yaml.deleteIn(['overrides', name]);
      else yaml.setIn(['overrides', name], spec);
  });
}

/** A hoisted alias must not take the place of the real package, which a daemon of the workspace needs. */
function unifyAliases(folder: string, sources: ReadonlyMap<string, string>): void {
  editPackageJson(folder, ({ dependencies = {}, devDependencies = {} }) => {
    for (const list of [dependencies, devDependencies])
      for (const [name, path] of sources)
        if (ALIAS.test(pathOf(list[name], folder) ?? '')) list[name] = specOf(path, folder);
  });
}

/** The user's own value stays. */
function addSetting(root: string, key: string, lines: string): void {
  const file = join(root, '.npmrc');
  const text = textOf(file);
  if (!text.split('\n').some((line) => line.split('=')[0]!.trim() === key))
    appendFileSync(file, /[^\n]$/.test(text) ? `\n${lines}` : lines);
}

function editYaml(file: string, edit: (yaml: Document) => void): void {
  const yaml = yamlLibrary().parseDocument(textOf(file));
  const before = yaml.toString();
  edit(yaml);
  if (yaml.toString() !== before) writeFileSync(file, yaml.toString());
}
