import { isUtf8 } from 'node:buffer';
import { readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import type { Loaded, SourceFile } from '../config/configuration.js';
import { keyFileOf } from '../config/key.js';
import { loadConfiguration } from '../config/load.js';
import { namesToResolve } from '../config/names-to-resolve.js';
import type { HostSdk } from '../plugins/compatibility.js';
import { addedProject, findProject } from '../plugins/discover.js';
import { planPlugins, type PluginPlan } from '../plugins/plan.js';
import { type HostOptions, readHost } from './host.js';
import { readKeyFile } from './key-file.js';
import { packageFiles } from './package-files.js';

/** The places of the configuration and of the plugins. */
export interface Place {
  /** Path of corosync.conf. */
  readonly config: string;
  /** Folder of the daemon's project. */
  readonly project: string;
  /** `--node` */
  readonly node: string | undefined;
}

/**
 * The project of a program: the one around the path with which it was called, otherwise the one to which that path
 * leads.
 */
export function projectOf(program: string): string | undefined {
  const called = resolve(program);
  return (
    findProject(dirname(called), packageFiles) ??
    findProject(dirname(packageFiles.realpath(called) ?? called), packageFiles)
  );
}

/**
 * The project of the daemon that a command in `folder` is about: the nearest one at or above it, otherwise the one that has this
 * package. A project that is added to the latter has no daemon of its own.
 */
export function projectAround(folder: string): string {
  const near = findProject(resolve(folder), packageFiles);
  const own = findProject(import.meta.dirname, packageFiles) ?? folder;
  return near === undefined || near === addedProject(own, packageFiles) ? own : near;
}

/** Finds the installed plugins. None of their code runs. */
export function readPlugins({ project }: Pick<Place, 'project'>): PluginPlan {
  return planPlugins(project, hostSdk(), packageFiles);
}

/**
 * Reads the configuration file and makes all checks.
 * @param strict no daemon starts with it now: problems with which one would start are errors too
 * @param running at a reload, the id of this daemon's node
 * @throws CoterieError COTERIE_E_CONFIG_READ
 */
export async function readConfiguration(
  place: Place,
  plan: PluginPlan,
  strict = false,
  { running, ...options }: HostOptions & { readonly running?: number } = {},
): Promise<Loaded> {
  const sources = {
    ...readSource(place.config),
    running,
    uidgidFiles: readFolder(join(dirname(place.config), 'uidgid.d')),
    ...(place.node === undefined ? {} : { node: place.node }),
  };
  const keyFile = keyFileOf(sources);
  const manifests = plan.found.map(({ manifest, schema }) => ({ name: manifest.name, schema, manifest }));
  const pluginSchemas = new Map(
    manifests.flatMap(({ name, schema }) => (schema === undefined ? [] : [[name, schema]])),
  );
  return loadConfiguration({
    ...sources,
    pluginSchemas,
    strict,
    host: await readHost(namesToResolve({ ...sources, pluginSchemas }), options),
    // Read it last, so that the key is not in memory while names are resolved.
    ...(keyFile === undefined ? {} : { key: readKeyFile(keyFile) }),
    transports: manifests.flatMap(({ manifest }) => manifest.transports),
  });
}

/** The SDK that this daemon shares with its plugins. */
export function hostSdk(): HostSdk {
  const file = createRequire(import.meta.url).resolve('@coterie/sdk/package.json');
  const { version } = JSON.parse(readFileSync(file, 'utf8')) as { version: string };
  return { version, directory: realpathSync(dirname(file)) };
}

/** The text of a configuration file, whatever it was saved as. */
export function textOf(bytes: Buffer): Pick<SourceFile, 'text' | 'isLegacy'> {
  return isUtf8(bytes) ? { text: bytes.toString() } : { text: bytes.toString('latin1'), isLegacy: true };
}

function readSource(file: string): SourceFile {
  try {
    const readableByOthers = (statSync(file).mode & 0o004) !== 0;
    return { file, ...textOf(readFileSync(file)), readableByOthers };
  } catch (cause) {
    throw new CoterieError('COTERIE_E_CONFIG_READ', `cannot read ${file}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** The files in a folder, and those to which its links lead, as corosync reads them. */
function readFolder(folder: string): SourceFile[] {
  const status = (path: string) => statSync(path, { throwIfNoEntry: false });
  if (!status(folder)?.isDirectory()) return [];
  const paths = readdirSync(folder).map((name) => join(folder, name));
  return paths.filter((path) => status(path)?.isFile()).map(readSource);
}
