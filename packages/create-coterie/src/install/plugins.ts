import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/client';
import { localPackage } from '../local-packages.js';
import { pack } from '../pack.js';
import {
  dependenciesOf,
  editPackageJson,
  installedPackage,
  pathOf,
  readPackageJson,
  specOf,
} from '../package-json.js';
import { tarball } from '../project.js';
import { addAliases } from './aliases.js';
import { changeProject, type ChangeOptions } from './change.js';
import { isWithin } from './files.js';
import { withLocalDependencies } from './local-dependencies.js';
import { HOST, OWN_NAME, sourcesOf, usesRegistry } from './own-packages.js';
import { requestOf } from './requests.js';
import { vendorTarball } from './vendor-tarball.js';
import type { Workspace } from './workspace.js';

export interface AddOptions extends ChangeOptions {
  /** The plugin that the first of the added ones replaces. */
  readonly replace?: string | undefined;
}

/** Installs or upgrades plugins, all or none. @throws CoterieError COTERIE_E_INSTALL, COTERIE_E_NOT_A_PLUGIN */
export function addPlugins(folder: string, plugins: readonly string[], options: AddOptions = {}): void {
  const given = plugins.map((each) => requestOf(each, folder));
  changeProject(
    folder,
    options,
    (copy, run) => {
      const { project } = copy;
      addAliases(copy);
      const before = dependenciesOf(readPackageJson(project));
      const { requests, needed } = withLocalDependencies(given, project);
      const own = requests.filter(
        ({ name = '', arg }) => OWN_NAME.test(name) && !arg.includes(':') && !usesRegistry(copy),
      );
      for (const { name } of own) {
        vendorOwn(copy, name!);
        moveOwn(copy, name!, 'dependencies');
      }
      const args = requests.filter((each) => !own.includes(each)).map((each) => vendorTarball(each, project));
      run(args.length > 0 ? 'add' : 'install', args);

      const after = dependenciesOf(readPackageJson(project));
      const changed = Object.keys(after).filter(
        (name) => !OWN_NAME.test(name) && after[name] !== before[name],
      );
      const names = requests.filter(({ arg }) => !arg.startsWith('-')).flatMap(({ name }) => name ?? changed);
      // A library that a plugin depends on is no plugin itself.
      for (const name of names) if (!needed.has(name)) refuseOtherThanPlugin(project, name);
      const { replace } = options;
      if (replace !== undefined)
        editPackageJson(
          project,
          (json) => void (((json.coterie ??= {}).replace ??= {})[replace] = names[0]!),
        );
    },
    given.flatMap(({ path }) => path ?? []),
  );
}

/**
 * Removes plugins, all or none, with the entries of `replace` and `providers` that choose them.
 * @throws CoterieError COTERIE_E_INSTALL, COTERIE_E_NOT_A_PLUGIN
 */
export function removePlugins(folder: string, names: readonly string[], options: ChangeOptions = {}): void {
  changeProject(folder, options, (copy, run) => {
    const { project } = copy;
    editPackageJson(project, ({ dependencies, optionalDependencies, coterie }) => {
      for (const name of names) {
        if (!Object.hasOwn({ ...dependencies, ...optionalDependencies }, name)) throw unlisted(project, name);
        if (name === HOST) throw notAPlugin(`${name} is the host of the plugins`);
        if (OWN_NAME.test(name)) refuseOtherThanPlugin(project, name);
      }
      for (const choices of [coterie?.replace ?? {}, coterie?.providers ?? {}])
        for (const [key, chosen] of Object.entries(choices)) if (names.includes(chosen)) delete choices[key];
    });
    const sources = sourcesOf(copy);
    for (const name of names) if (sources.has(name)) moveOwn(copy, name, 'devDependencies');
    const others = names.filter((name) => !sources.has(name));
    run(others.length > 0 ? 'remove' : 'install', others);
  });
}

/**
 * Gives the project a tarball of a plugin that came with this installation. Only a plugin whose SDK is a peer can be
 * added or upgraded alone: the others need the packages of their own release.
 */
function vendorOwn({ root, project }: Workspace, name: string): void {
  const local = localPackage(name);
  if (local?.json.coterie === undefined || '@coterie/sdk' in dependenciesOf(local.json)) return;
  const path = join(root, 'vendor', tarball(name, local.json.version));
  makeFolderSync(join(root, 'vendor'));
  // An existing tarball stays, because the lock file has its checksum.
  if (!existsSync(path)) writeFileSync(path, pack(local));
  editPackageJson(project, (json) => {
    const before = pathOf(dependenciesOf(json)[name], project) ?? path;
    // In a workspace, other projects may still use the earlier tarball.
    if (before !== path && project === root && isWithin(join(root, 'vendor'), before))
      rmSync(before, { force: true });
    json.dependencies = { ...json.dependencies, [name]: specOf(path, project) };
    if (json.resolutions?.[name] !== undefined) json.resolutions[name] = specOf(path, project);
  });
}

/** Others import the clients of our plugins, and no registry has them. So one that must not run stays installed. */
function moveOwn({ project }: Workspace, name: string, list: 'dependencies' | 'devDependencies'): void {
  editPackageJson(project, (json) => {
    const spec = dependenciesOf(json)[name];
    if (spec === undefined)
      throw new CoterieError('COTERIE_E_INSTALL', `${name} is in no registry: name its tarball`);
    delete json.dependencies?.[name];
    delete json.devDependencies?.[name];
    (json[list] ??= {})[name] = spec;
  });
}

function refuseOtherThanPlugin(project: string, name: string): void {
  const json = readPackageJson(project);
  // A member names its plugins itself, wherever package.json lists them.
  const listed = HOST in dependenciesOf(json) ? dependenciesOf(json) : json.dependencies;
  if (listed?.[name] === undefined) throw unlisted(project, name);
  const installed = installedPackage(name, project);
  if (installed?.coterie === undefined)
    throw notAPlugin(`${name} is no plugin: its package.json has no key "coterie"`);
}

function unlisted(project: string, name: string): CoterieError {
  return notAPlugin(`${name} is not in "dependencies" of ${join(project, 'package.json')}`);
}

function notAPlugin(message: string): CoterieError {
  return new CoterieError('COTERIE_E_NOT_A_PLUGIN', message);
}
