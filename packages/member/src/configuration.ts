import { dirname } from 'node:path';
import { hkdfSync } from 'node:crypto';
import type { PluginChoices } from '@coterie/core/project';
import { attempt } from '@coterie/sdk';
import { isChoice } from '@coterie/sdk/internal';
import { MAX_SIZE } from './discovery/roster.js';
import { refuseUnknownOptions } from './known-options.js';
import { localEnginesOf, type LocalEngine } from './local-engines.js';
import { refuseMissingKey } from './missing-key.js';
import { nodelistOf, ownNodes, type Host, type ListedNode } from './nodelist.js';
import { nonVoterOf } from './non-voter.js';
import type { Discover, DiscoverOptions, JoinOptions, Settings } from './options.js';
import { refused } from './refused.js';
import { SHORT_TOKEN_MS } from './token-timeout.js';
import { refuseUnsetSettings } from './unset-settings.js';

const MIN_SECRET_LENGTH = 16;
/** The shortest key, which is what the loader demands of a key file. */
const MIN_KEY_BYTES = 128;
/** Bytes of the key that is made from a secret. */
const KEY_BYTES = 256;
/** Milliseconds. Shorter stalls are normal in any program that collects garbage. */
const MIN_STALL_TIMEOUT_MS = 100;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** The limit up to which repeated pauses lengthen the default token timeout. */
const TOKEN_MAX_MS = 16 * SHORT_TOKEN_MS;
/** The settings with which a user chooses how long a failover takes. */
const TIMEOUT_KEYS = [
  'token',
  'token_coefficient',
  'consensus',
  'failure_timeout',
  'heartbeat_failures_allowed',
];

/** What a member is built from, in a form that can go to another thread. */
export interface MemberConfiguration {
  readonly cluster: string;
  readonly port: number;
  /** The working directory of the program, and the folder of its main module. */
  readonly programFolders: readonly string[];
  readonly nodes: readonly ListedNode[];
  /** The entry of this replica, if `nodes` lacks it. */
  readonly nonVoter: ListedNode | undefined;
  /** The settings of DNS discovery; undefined if the nodes are listed. */
  readonly discover: Discover | undefined;
  /** As in corosync.conf. The nodelist is added to them. */
  readonly sections: Readonly<Record<string, Settings>>;
  readonly key: Uint8Array | undefined;
  readonly secondaryKey: Uint8Array | undefined;
  /** The node ids that this program may have. Empty if the executive finds it by the host. */
  readonly candidates: readonly string[];
  /** Names of packages. */
  readonly engines: readonly string[];
  readonly localEngines: readonly LocalEngine[];
  readonly choices: PluginChoices;
  /** Where the engines are looked for, beside this package. */
  readonly from: string;
  readonly folder: string | undefined;
  /** Whether the program has said neither where to store data, nor that it wants none stored. */
  readonly lacksFolderChoice: boolean;
  readonly history: string | undefined;
  readonly runDir: string | false | undefined;
  readonly stallTimeout: number | undefined;
  /** Whether the settings name an address for the metrics. */
  readonly listens: boolean;
  /** Set by `join.local`. */
  readonly isTest?: boolean;
  /** Counts the members of one `join.local` that are not closing, in shared memory. At 0, none waits to hand its state over. */
  readonly staying?: Int32Array | undefined;
}

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export function configurationOf(
  options: JoinOptions | DiscoverOptions,
  host: Host,
  from: string,
): MemberConfiguration {
  refuseUnknownOptions(options);
  const { cluster, port = 5405, settings = {}, engines = [], history, runDir } = options;
  if (typeof cluster !== 'string') throw refused('join needs the option "cluster", which names the cluster');
  const key = keyOf(options.key, cluster, 'the key');
  const discover = discoverOf(options);
  const listed = discover === undefined ? (options as JoinOptions) : undefined;
  const nodes = listed === undefined ? [] : nodelistOf(listed);
  refuseMissingKey(options, nodes);
  const hasTimeouts = TIMEOUT_KEYS.some((name) => settings['totem']?.[name] !== undefined);
  const sections: Record<string, Settings> = {
    totem: {
      version: 2,
      cluster_name: cluster,
      transport: 'knet',
      quarantine: 'yes',
      ...(key === undefined
        ? { crypto_cipher: 'none', crypto_hash: 'none' }
        : { crypto_cipher: 'aes256', crypto_hash: 'sha256' }),
      interface: [{ linknumber: 0, mcastport: port }],
      // No daemon is ever in such a ring, and the timeout must not depend on how many replicas a node knows.
      ...(discover && { token: SHORT_TOKEN_MS, token_coefficient: 0 }),
      // An idle token would use up the CPU quota that a member shares with its program. However, a user who has set the
      // number of idle rotations relies on them.
      ...(settings['totem']?.['seqno_unchanged_const'] === undefined && { token_linger: 0 }),
      ...(!hasTimeouts && { token_max: TOKEN_MAX_MS }),
    },
    quorum: { provider: 'corosync_votequorum' },
    metrics: {},
  };
  for (const [name, more] of Object.entries(settings)) sections[name] = { ...sections[name], ...more };
  for (const [name, section] of Object.entries(sections)) refuseUnsetSettings(section, `settings.${name}`);
  return {
    ...{ cluster, port, nodes, discover, key, from, history, runDir },
    secondaryKey: secondaryKeyOf(options),
    programFolders: programFolders(),
    nonVoter: listed && nonVoterOf(listed, nodes, host),
    engines: engines.filter((engine) => typeof engine === 'string'),
    localEngines: localEnginesOf(options),
    choices: choicesOf(options),
    folder: folderOf(options),
    lacksFolderChoice: options.folder === undefined,
    sections,
    candidates: listed === undefined ? [] : ownNodes(listed, nodes, host),
    stallTimeout: stallTimeoutOf(options),
    listens: 'metrics' in settings,
  };
}

function choicesOf({ replace = {}, providers = {} }: Partial<JoinOptions>): PluginChoices {
  if (isChoice(replace) && isChoice(providers)) return { replace, providers };
  throw refused('"replace" and "providers" are objects whose values are names of packages');
}

function discoverOf(options: Partial<JoinOptions & Pick<DiscoverOptions, 'discover'>>): Discover | undefined {
  if (options.discover === undefined) return undefined;
  const { name, size }: Partial<Discover> = options.discover ?? {};
  if (typeof name !== 'string' || name === '' || size === undefined)
    throw refused('"discover" needs a name and a size, such as { name: "shop", size: 3 }');
  if (!Number.isInteger(size) || size < 1 || size > MAX_SIZE)
    throw refused(
      `discover.size is ${typeof size === 'number' ? size : JSON.stringify(size)}: it has to be a number from 1 to ${MAX_SIZE}`,
    );
  if (options.members !== undefined || options.node !== undefined)
    throw refused('with "discover" the replicas agree on their ids: leave out "members" and "node"');
  if (options.folder !== undefined && options.folder !== false)
    throw refused(
      'a "folder" belongs to one node id, and "discover" changes the ids: list the replicas in "members"',
    );
  return { name, size };
}

function folderOf({ folder }: Partial<JoinOptions>): string | undefined {
  if (folder === undefined || folder === false) return undefined;
  // Templates and Compose files set a variable without a value to the empty string.
  if (typeof folder === 'string' && folder.trim() !== '') return folder;
  throw refused(
    `"folder" is ${JSON.stringify(folder)}: it has to be a path, or false to keep all data in memory`,
  );
}

function stallTimeoutOf({ stallTimeout, thread }: Partial<JoinOptions>): number | undefined {
  if (stallTimeout === undefined) return undefined;
  if (!(stallTimeout >= MIN_STALL_TIMEOUT_MS && stallTimeout <= MAX_TIMER_MS))
    throw refused(
      `stallTimeout is ${stallTimeout}: it has to be ${MIN_STALL_TIMEOUT_MS} to ${MAX_TIMER_MS} ms`,
    );
  if (thread === 'program')
    throw refused('stallTimeout needs the thread "worker", which watches the program');
  return stallTimeout;
}

function secondaryKeyOf({
  key,
  secondaryKey,
  cluster,
}: JoinOptions | DiscoverOptions): Uint8Array | undefined {
  // Templates and Compose files set a variable without a value to the empty string.
  if (secondaryKey === undefined || secondaryKey === '') return undefined;
  if (key === undefined || key === false) throw refused('"secondaryKey" only decrypts, so it needs a "key"');
  if (ArrayBuffer.isView(secondaryKey) && secondaryKey.length < MIN_KEY_BYTES)
    throw refused(`the secondary key has ${secondaryKey.length} bytes: it needs ${MIN_KEY_BYTES} or more`);
  return keyOf(secondaryKey, cluster, 'the secondary key');
}

function keyOf(key: JoinOptions['key'], cluster: string, what: string): Uint8Array | undefined {
  if (key === undefined || key === false) return undefined;
  if (ArrayBuffer.isView(key)) return key;
  if (typeof key !== 'string') throw refused(`${what} has to be a string, bytes or false`);
  if (key.length < MIN_SECRET_LENGTH)
    throw refused(`${what} has ${key.length} characters: it needs ${MIN_SECRET_LENGTH} or more`);
  return new Uint8Array(hkdfSync('sha512', key, cluster, 'coterie member', KEY_BYTES));
}

/** Returns the working directory, unless it has been deleted, and the folder of the main module. */
function programFolders(): string[] {
  const [, main] = process.argv;
  return [attempt(() => process.cwd()), main && dirname(main)].flatMap((folder) => folder || []);
}
