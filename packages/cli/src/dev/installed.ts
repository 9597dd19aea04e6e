import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { textOf } from '@coterie/config';
import { readPlugins, type PluginPackage } from '@coterie/core';
import { parseConf } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';

/** `dev` writes the first itself. The second starts programs, which would run once for each node. */
const NOT_COPIED = ['quorum', 'sam'];
const PLAIN_TRANSPORTS = ['udpu', 'knet'];

/** What the plugins of a development cluster mean for its configuration. */
export interface Installed {
  has(capability: string): boolean;
  /** The transport for one link without encryption. */
  readonly plainTransport: string;
  /** The sections of the plugins in the project's corosync.conf, as they stand there. */
  readonly sections: readonly string[];
}

/** @param daemon the project of the daemons @param folder the user's project */
export function installedIn(daemon: string, folder: string): Installed {
  const { found } = readPlugins({ project: daemon });
  const transports = found.flatMap(({ manifest }) => manifest.transports);
  return {
    has: (capability) => found.some(({ manifest }) => manifest.provides.includes(capability)),
    // Without any, the daemons say what to install.
    plainTransport:
      PLAIN_TRANSPORTS.find((name) => transports.includes(name)) ?? transports[0] ?? PLAIN_TRANSPORTS[0]!,
    sections: sectionsOf(found, join(folder, 'corosync.conf')),
  };
}

/** The section of a front-end names an address, which the nodes of one machine cannot share. */
function sectionsOf(plugins: readonly PluginPackage[], file: string): string[] {
  const names = plugins
    .filter(
      ({ schema, manifest }) =>
        schema !== undefined && manifest.kind !== 'ipc' && !NOT_COPIED.includes(manifest.name),
    )
    .map(({ manifest }) => manifest.name);
  const text = attempt(() => textOf(readFileSync(file)).text) ?? '';
  const lines = text.split('\n');
  return parseConf({ text }).root.items.flatMap((item) =>
    item.kind === 'section' && names.includes(item.name)
      ? lines.slice(item.line - 1, item.endLine).join('\n')
      : [],
  );
}
