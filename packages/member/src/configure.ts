import { hostname } from 'node:os';
import {
  declarationsOf,
  loadConfiguration,
  namesToResolve,
  readHost,
  settingSources,
  SharedKey,
  type Configuration,
  type Host,
  type Installed,
  type Problem,
} from '@coterie/config';
import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import type { ListedNode } from './nodelist.js';
import { podAddress } from './pod-address.js';
import { refused } from './refused.js';
import { NameIsShared, sharedNameIn } from './shared-names.js';

export interface Configured {
  readonly configuration: Configuration;
  readonly host: Host;
  /** The same with other nodes, which are listed by their addresses. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
  readonly read: (nodes: readonly ListedNode[]) => Configuration;
}

/**
 * Has the daemon's loader check and complete the options.
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS
 * @throws NameIsShared if another replica may be running as this member
 */
export async function configure(
  options: MemberConfiguration,
  node: string | undefined,
  installed: Installed,
  log: Log,
): Promise<Configured> {
  const { key, secondaryKey, discover, nonVoter } = options;
  const own = nonVoter === undefined ? node : `${nonVoter.nodeid}`;
  const listed = [...options.nodes, ...(nonVoter ? [nonVoter] : [])].map(withPodAddress);
  const source = (nodes: readonly ListedNode[]) => ({
    file: 'join',
    sections: { ...options.sections, nodelist: { node: nodes, ...options.sections['nodelist'] } },
    ...declarationsOf(installed),
    ...(own === undefined ? {} : { node: own }),
  });
  const host = await readHost(namesToResolve(source(listed)), {
    purpose: 'start',
    slow: (names) => log('warn', `COTERIE_W_MEMBER_WAITING: waits for DNS: ${names.join(', ')}`),
  });
  if (nonVoter !== undefined && isAliasOfVoter(nonVoter, options.nodes, host))
    return configure({ ...options, nonVoter: undefined }, node, installed, log);
  const shared = sharedNameIn(listed, host);
  if (shared !== undefined) throw new NameIsShared(shared);
  const sources = settingSources('.', true);
  const load = (nodes: readonly ListedNode[], warn: (problem: Problem) => void): Configuration => {
    const { configuration, problems } = loadConfiguration({
      ...source(nodes),
      host,
      sources,
      // Whoever loads a configuration wipes the key.
      ...(key && { key: { file: 'the key', bytes: new Uint8Array(key), readableByOthers: false } }),
    });
    if (configuration === undefined) throw refusalOf(problems);
    for (const problem of problems) warn(problem);
    const { transport, capabilities, transportSettings: settings } = configuration;
    if (nonVoter !== undefined && !capabilities.learnsMembers)
      throw refused(
        `${nonVoter.ring0_addr} is not among the "members": list it, or use "discover". It cannot join without a vote, because transport ${transport} lacks the capability "learnsMembers"`,
      );
    if (settings.declared === undefined) return configuration;
    // Discovery decides by itself who has an id. Without block_unlisted_ips, packets may come through NAT, and a node
    // does not know under which address the others see it.
    const learnsMembers =
      capabilities.learnsMembers === true &&
      discover === undefined &&
      (settings.encryption?.hash ?? 'none') !== 'none' &&
      settings.blockUnlistedIps;
    if (nonVoter !== undefined && !learnsMembers)
      throw refused(
        `${nonVoter.ring0_addr} is not among the "members": list it, or give all replicas a "key" and leave block_unlisted_ips on, so that it can join without a vote`,
      );
    const totem = { ...configuration.totem, admitsUnlisted: learnsMembers };
    const more = { compares_cluster_names: true, learns_members: learnsMembers };
    const declared = { ...settings.declared, totem: { ...settings.declared.totem, ...more } };
    return {
      ...configuration,
      ...(secondaryKey && { secondaryKey: new SharedKey(new Uint8Array(secondaryKey)) }),
      totem,
      transportSettings: { ...settings, declared },
    };
  };
  const configuration = load(listed, ({ code, message }) => {
    // Replicas that have not started yet have no address. The member says so if it has to wait for them.
    log(code === 'COTERIE_W_CONFIG_UNRESOLVED' ? 'info' : 'warn', `${code}: ${message}`);
  });
  if (secondaryKey !== undefined && !configuration.capabilities.secondaryKey)
    log(
      'warn',
      `COTERIE_W_MEMBER_OPTION: transport ${configuration.transport} lacks the capability "secondaryKey", and may ignore that option. Then replicas with different keys do not hear each other.`,
    );
  return { configuration, host, read: (nodes) => load(nodes, () => undefined) };
}

function withPodAddress(node: ListedNode): ListedNode {
  const address = node.ring0_addr && podAddress(node.ring0_addr);
  return address ? { ...node, ring0_addr: address } : node;
}

/** Returns whether this machine stands in for a voter through DNS. A pod does not: it has inherited a cached address. */
function isAliasOfVoter(nonVoter: ListedNode, voters: readonly ListedNode[], host: Host): boolean {
  const leadsHere = ({ ring0_addr: name = '' }: ListedNode): boolean =>
    host.resolved?.get(name)?.some((address) => host.addresses.includes(address)) ?? false;
  return voters.some(leadsHere) && podAddress(nonVoter.ring0_addr!) === undefined;
}

function refusalOf(problems: readonly Problem[]): Error {
  const errors = problems.filter(({ severity }) => severity === 'error');
  const hint = errors.some(({ code }) => code === 'COTERIE_E_CONFIG_LOCAL_NODE')
    ? ` Name the member that this program is with "node" (this host is ${hostname()}).`
    : '';
  return refused(errors.map(({ message }) => message).join('\n') + hint);
}
