import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { LoadedPlugin } from '@coterie/core';
import type { SectionSchema } from '@coterie/config';
import { plugin as confdb } from '@coterie/engine-confdb';
import { plugin as cpg } from '@coterie/engine-cpg';
import { plugin as locks } from '@coterie/engine-locks';
import { plugin as quorum } from '@coterie/engine-quorum';
import { type Plugin } from '@coterie/sdk';
import { engineIdentity } from '@coterie/sdk/host';
import { validateManifest, type Manifest } from '@coterie/sdk/manifest';

/** A plugin that the nodes of a simulated cluster run. */
export interface SimulatedPlugin {
  /** The plugin's name, which also names its configuration section and its counters. */
  readonly name: string;
  readonly plugin: Plugin;
  /** The JSON Schema of the plugin's section. Omit it if there is none. */
  readonly schema?: SectionSchema;
  /**
   * The range of wire versions that the plugin's engines support, as in a manifest. The default is the range that
   * `defineEngine` sets, or version 1 for other engines.
   */
  readonly wire?: { readonly min: number; readonly max: number };
  /**
   * The range of wire versions for each engine, keyed by engine name. Use this if the plugin contains several engines.
   * It takes precedence over `wire`.
   */
  readonly wires?: Readonly<Record<string, SimulatedPlugin['wire']>>;
}

/** The plugins that every simulated cluster runs: cpg, confdb and quorum. */
export const classicPlugins: readonly SimulatedPlugin[] = [
  builtIn('cpg', cpg),
  builtIn('confdb', confdb),
  builtIn('quorum', quorum),
];

/** The locks plugin. Add it to a cluster's `plugins` if an engine injects `Locks`. */
export const locksPlugin: SimulatedPlugin = builtIn('locks', locks);

/** A plugin with the name of a classic one replaces that. */
export function withClassicPlugins(plugins: readonly SimulatedPlugin[]): readonly SimulatedPlugin[] {
  return [...classicPlugins.filter(({ name }) => !plugins.some((own) => own.name === name)), ...plugins];
}

/** The plugin in the form in which the executive gets a checked package. */
export function loaded({ name, plugin, wire, wires }: Omit<SimulatedPlugin, 'schema'>): LoadedPlugin {
  const services = plugin.engines.map((type) => {
    const identity = engineIdentity(type);
    if (identity === undefined) throw new TypeError(`${type.name} has no @ServiceEngine`);
    const range = wires?.[identity.name] ?? wire ?? (type as Pick<SimulatedPlugin, 'wire'>).wire;
    return { name: identity.name, number: identity.service, wire: range ?? { min: 1, max: 1 } };
  });
  const transports = Object.keys(plugin.transports);
  const lists = { services, transports, provides: [], requires: [], optional: [] };
  const manifest: Manifest = {
    manifest: 1,
    kind: 'engine',
    name,
    entry: '',
    sdk: '*',
    config: undefined,
    ...lists,
  };
  return { manifest, packageName: name, version: '0.0.0', plugin };
}

/** Describes a plugin with the name and the wire versions in its manifest. */
export function simulated(
  { name, services }: Manifest,
  plugin: Plugin,
  schema?: SectionSchema,
): SimulatedPlugin {
  return {
    name,
    plugin,
    ...(services[0] && { wire: services[0].wire }),
    ...(services.length > 1 && { wires: Object.fromEntries(services.map((each) => [each.name, each.wire])) }),
    ...(schema && { schema }),
  };
}

function builtIn(name: string, plugin: Plugin): SimulatedPlugin {
  const require = createRequire(import.meta.url);
  const path = require.resolve(`@coterie/engine-${name}/package.json`);
  const { manifest } = validateManifest(require(path).coterie) as { manifest: Manifest };
  return simulated(manifest, plugin, manifest.config && require(join(dirname(path), manifest.config)));
}
