import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { textOf } from '@coterie/config';
import { readPlugins, type PluginPackage } from '@coterie/core';
import { parseConf, type ConfSection } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';
import { packageJsonIn } from './plugin-daemon.js';

const PLAIN_TRANSPORTS = ['udpu', 'knet'];

/** What the plugins of a development cluster mean for its configuration. */
export interface Installed {
  has(capability: string): boolean;
  /** The transport for one link without encryption. */
  readonly plainTransport: string;
  /** The sections of the plugins in the project's corosync.conf. */
  readonly sections: readonly string[];
  /** The real paths of the entries of Coterie's own plugins, except one that is under development. */
  readonly ownPlugins: readonly string[];
}

/** @param daemon the project of the daemons @param folder the user's project @param sam whether its programs run */
export function installedIn(daemon: string, folder: string, sam: boolean): Installed {
  const { found } = readPlugins({ project: daemon });
  const developed = packageJsonIn(folder).name;
  const transports = found.flatMap(({ manifest }) => manifest.transports);
  return {
    has: (capability) => found.some(({ manifest }) => manifest.provides.includes(capability)),
    // Without any, the daemons say what to install.
    plainTransport:
      PLAIN_TRANSPORTS.find((name) => transports.includes(name)) ?? transports[0] ?? PLAIN_TRANSPORTS[0]!,
    // `dev` writes the section quorum itself.
    sections: sectionsOf(found, folder, sam ? ['quorum'] : ['quorum', 'sam']),
    ownPlugins: found
      .filter(({ packageName }) => packageName.startsWith('@coterie/') && packageName !== developed)
      .flatMap(({ entry }) => attempt(() => realpathSync(entry)) ?? []),
  };
}

/** The section of a front-end names an address, which the nodes of one machine cannot share. */
function sectionsOf(plugins: readonly PluginPackage[], folder: string, omitted: readonly string[]): string[] {
  const names = plugins
    .filter(
      ({ schema, manifest }) =>
        schema !== undefined && manifest.kind !== 'ipc' && !omitted.includes(manifest.name),
    )
    .map(({ manifest }) => manifest.name);
  const text = attempt(() => textOf(readFileSync(join(folder, 'corosync.conf'))).text) ?? '';
  const lines = text.split('\n');
  const adapt = ({ items }: ConfSection): void => {
    for (const item of items) {
      if (item.kind === 'section') adapt(item);
      // No program outlives the cluster.
      else if (item.key === 'on_daemon_stop') lines[item.line - 1] = '';
      // A relative path starts at the folder of the file, and the copy is in another one.
      else if (item.key.endsWith('_file') && item.value !== '' && existsSync(resolve(folder, item.value)))
        lines[item.line - 1] = `  ${item.key}: ${resolve(folder, item.value)}`;
    }
  };
  return parseConf({ text }).root.items.flatMap((item) => {
    if (item.kind !== 'section' || !names.includes(item.name)) return [];
    adapt(item);
    return lines.slice(item.line - 1, item.endLine).join('\n');
  });
}
