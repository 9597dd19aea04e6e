import type { AgreedSettings } from '@coterie/contract';
import { canonicalAddress, parseAddress } from './address.js';
import type { Configuration } from './configuration.js';

/** With their defaults, because a file that spells a default out does not differ from one that omits it. */
const defaults: Readonly<Record<string, string>> = {
  'totem.config_version': '0',
  'totem.failure_timeout': '0',
  'quorum.provider': 'none',
  'quorum.expected_votes': '0',
  'quorum.two_node': '0',
  'quorum.last_man_standing': '0',
  'quorum.auto_tie_breaker': '0',
  'quorum.auto_tie_breaker_node': 'lowest',
  'quorum.allow_downscale': '0',
  'quorum.device.model': 'none',
  'quorum.device.votes': '0',
};

/**
 * The settings that must be the same on all nodes. Logging, users, paths and the sections of other plugins may differ.
 */
export function agreedSettings({ clusterName, transport, nodes, keys }: Configuration): AgreedSettings {
  const read = (key: string): string | undefined => keys.get(key)?.value.toString();
  const sorted = nodes.toSorted((a, b) => a.nodeId - b.nodeId);
  const settings: Record<string, string> = {
    nodelist: sorted.map(({ nodeId }) => nodeId).join(' '),
    'totem.cluster_name': clusterName,
    'totem.transport': transport,
    'totem.token': read('runtime.config.totem.token') ?? '',
    'quorum.wait_for_all': read('quorum.wait_for_all') ?? read('quorum.two_node') ?? '0',
  };
  for (const [key, usual] of Object.entries(defaults)) settings[key] = read(key) ?? usual;
  for (const { nodeId, votes, address, links = [{ link: 0, address }] } of sorted) {
    settings[`quorum_votes of node ${nodeId}`] = `${votes}`;
    if (address === '') continue;
    settings['the list of links'] = links.map(({ link }) => link).join(' ');
    // One file may have a name where another has its address.
    for (const end of links.filter((each) => parseAddress(each.address) !== undefined))
      settings[`ring${end.link}_addr of node ${nodeId}`] = canonicalAddress(end.address);
  }
  return settings;
}
