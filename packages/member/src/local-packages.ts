import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ListedPackage, SectionSchema } from '@coterie/core';
import type { Plugin } from '@coterie/sdk';
import { isEngineDefinition } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import type { Definition } from './local-engines.js';
import { isServicePlugin, namesOf } from './local-services.js';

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
  const engines = definitions
    .filter(isEngineDefinition)
    .map(({ name, manifest, schema, plugin, module }) => ({
      packageName: `engine ${name}`,
      manifest,
      schema,
      plugin,
      file: pathOf(module),
    }));
  const plugins = [...new Set(definitions.filter(isServicePlugin))].filter(
    ({ local }) => !listed.some(({ directory }) => pathOf(local?.module)?.startsWith(directory + sep)),
  );
  const names = namesOf(plugins);
  const services = plugins.map((plugin, index) => ({
    packageName: `plugin ${names[index]}`,
    manifest: { manifest: 1, kind: 'service', name: names[index] },
    schema: plugin.local?.schema as SectionSchema | undefined,
    plugin,
    file: pathOf(plugin.local?.module),
  }));
  return [...engines, ...services];
}

function pathOf(url: string | undefined): string | undefined {
  return url === undefined ? undefined : attempt(() => fileURLToPath(url));
}
