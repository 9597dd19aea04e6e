import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withEngineSettings, type SectionSchema } from '@coterie/config';
import type { ListedPackage } from '@coterie/core';
import type { Plugin } from '@coterie/sdk';
import { isEngineDefinition } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import type { Definition } from './local-engines.js';
import { enginesOf, isServicePlugin, namesOf } from './local-services.js';

/** What a package would say about a local definition. */
export interface LocalPackage {
  readonly packageName: string;
  readonly manifest: object;
  readonly schema: SectionSchema | undefined;
  readonly plugin: Plugin;
  /** The path of its module. */
  readonly file: string | undefined;
}

/** @param listed the packages that run anyway. A module may export the plugin of one again. */
export function localPackagesOf(
  definitions: readonly Definition[],
  listed: readonly ListedPackage[],
): LocalPackage[] {
  const plugins = [...new Set(definitions.filter(isServicePlugin))].filter(
    ({ local }) => !listed.some(({ directory }) => pathOf(local?.module)?.startsWith(directory + sep)),
  );
  const engines = definitions
    .filter(isEngineDefinition)
    .filter(
      (engine) => !definitions.some((each) => isServicePlugin(each) && enginesOf(each)!.includes(engine)),
    )
    .map(({ name, manifest, schema, plugin, module }) => ({
      packageName: `engine ${name}`,
      manifest,
      schema,
      plugin,
      file: pathOf(module),
    }));
  const names = namesOf(plugins);
  return [...engines, ...plugins.map((plugin, index) => packageOf(plugin, names[index]!))];
}

function packageOf(plugin: Plugin, name: string): LocalPackage {
  const engines = enginesOf(plugin) ?? [];
  const services = engines.map((engine) => ({ name: engine.name, ...engine.manifest.service }));
  const written = plugin.local?.schema as SectionSchema | undefined;
  return {
    packageName: `plugin ${name}`,
    manifest: {
      manifest: 1,
      name,
      ...(engines.length > 0 ? { kind: 'engine', services } : { kind: 'service' }),
    },
    schema: engines.length > 0 ? withEngineSettings({ name, services: [] }, written, engines) : written,
    plugin,
    file: pathOf(plugin.local?.module),
  };
}

function pathOf(url: string | undefined): string | undefined {
  return url === undefined ? undefined : attempt(() => fileURLToPath(url));
}
