import {
  declarationsOf,
  formatProblem,
  loadConfiguration,
  missingSchemaOf,
  settingSources,
  type Configuration,
  type Installed,
} from '@coterie/config';
import type { NodeId } from '@coterie/sdk';
import { isEngineDefinition } from '@coterie/sdk/define';
import { addressOf } from './address.js';
import { loaded, type SimulatedPlugin } from './plugins.js';

/** The settings in one section of corosync.conf, by key. An array represents a list of subsections. */
export interface Settings {
  readonly [key: string]: string | number | readonly Settings[];
}

/** Settings by section and key, such as `{ totem: { token: 500 } }`. They override the simulation's defaults. */
export type SectionSettings = Readonly<Record<string, Settings>>;

const defaults: SectionSettings = {
  totem: {
    version: 2,
    cluster_name: 'simulated',
    crypto_cipher: 'none',
    crypto_hash: 'none',
    token: 1000,
    token_coefficient: 0,
  },
  quorum: { provider: 'corosync_votequorum' },
};

/** What the nodes have in common besides the settings. */
export interface Wiring {
  /** `totem.transport`. */
  readonly transport: string;
  /** Settings that it needs in the section `totem`. */
  readonly totem?: Settings | undefined;
  readonly links: number;
  /** Further settings of each node in the nodelist. */
  readonly nodelist?: Readonly<Record<NodeId, Settings>> | undefined;
}

/**
 * Reads the corosync.conf of a simulated cluster as the daemon of `node` does.
 * @throws TypeError with all problems of the settings
 */
export function configure(
  node: NodeId,
  nodes: readonly NodeId[],
  settings: SectionSettings,
  plugins: readonly SimulatedPlugin[],
  { transport, totem, links, nodelist }: Wiring,
): Configuration {
  const names = new Set([...Object.keys(defaults), ...Object.keys(settings)]);
  const all: SectionSettings = { ...defaults, totem: { ...defaults.totem, transport, ...totem } };
  const sections = [...names].map((name) => [name, { ...all[name], ...settings[name] }] as const);
  const list = nodes.map((id) => ({ ...addresses(id, links), nodeid: id, ...nodelist?.[id] }));
  const { pluginSchemas, engineSections = [] } = declarationsOf({ found: plugins.map(installed) });
  const { configuration, problems } = loadConfiguration({
    file: 'corosync.conf',
    sections: { ...Object.fromEntries(sections), nodelist: { node: list } },
    node: `${node}`,
    host: { hostname: 'simulated', addresses: [] },
    pluginSchemas,
    engineSections,
    transports: [transport],
    sources: settingSources('.', true),
  });
  if (configuration === undefined) throw new TypeError(problems.map(formatProblem).join('\n'));
  return configuration;
}

/** Completes the schema as a daemon does, unless a test has given a single engine a schema of its own. */
function installed(simulated: SimulatedPlugin): Installed['found'][number] {
  const { plugin, schema } = simulated;
  const found = { manifest: loaded(simulated).manifest, schema };
  if (schema !== undefined && isEngineDefinition(plugin)) return found;
  return { ...found, schema: missingSchemaOf(found, plugin) ?? schema };
}

function addresses(id: NodeId, links: number): Settings {
  const ends = Array.from({ length: links }, (_, link) => [`ring${link}_addr`, addressOf(id, link)]);
  // With several links each node needs a name.
  return { ...(links > 1 ? { name: `node${id}` } : {}), ...Object.fromEntries(ends) };
}
