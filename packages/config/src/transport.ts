import type { TotemTransportSettings } from '@coterie/sdk';
import type { Host, NodeSettings } from './configuration.js';
import { cryptoOf, needsKey } from './crypto.js';
import { didYouMean } from './did-you-mean.js';
import { classOfService } from './dscp.js';
import { ipVersionOf, ownFamily } from './host-names.js';
import { checkInterfaces } from './interfaces.js';
import type { Interpreted } from './interpret.js';
import { checkKnet, knetSettings } from './knet.js';
import { checkGroup, linkInterface } from './multicast.js';
import { checkedNetmtu } from './netmtu.js';
import { checkNodeLinks, linksOfAll } from './node-links.js';
import type { ListedNode } from './nodes.js';
import type { Problems } from './problems.js';
import { knetKeys } from './schema-totem.js';
import { shown } from './text.js';
import type { TotemTiming } from './totem-timing.js';
import type { TotemSection } from './totem-section.js';

/** The name in `totem.transport`, or undefined after saying why it cannot be. */
export function checkTransport(
  totem: Interpreted,
  transports: readonly string[],
  problems: Problems,
): string | undefined {
  const { transport = 'knet' } = totem.value as TotemSection;
  if (transports.includes(transport)) return transport;
  const known = transports.join(', ') || 'none';
  const line = totem.lines.get('/transport') ?? totem.lines.get('') ?? 0;
  if (transport === 'knet') {
    const what = totem.lines.has('/transport')
      ? 'totem.transport is knet'
      : 'totem has no "transport", so it is knet';
    problems.error(
      'COTERIE_E_CONFIG_TRANSPORT',
      line,
      `${what}, but no installed plugin provides that (installed: ${known}). Install @coterie/transport-knet, or write "transport: udpu" into "totem" on every node.`,
    );
    return undefined;
  }
  problems.error(
    'COTERIE_E_CONFIG_TRANSPORT',
    line,
    `no installed plugin provides the transport ${shown(transport)} (installed: ${known}).${didYouMean(transport, transports)}`,
  );
  return undefined;
}

/** Only knet encrypts. Where nothing does, and nobody has asked for that, there is a warning. */
export function checkCrypto(totem: Interpreted, transport: string, problems: Problems): void {
  const section = totem.value as TotemSection;
  const crypto = cryptoOf(section);
  if (!needsKey(crypto)) {
    if (section.crypto_cipher !== undefined) return;
    const instead = transport === 'knet' ? '' : '"transport: knet", ';
    problems.warning(
      'COTERIE_W_CONFIG_PLAINTEXT',
      totem.lines.get('') ?? 0,
      `the nodes send their packets unencrypted. Write ${instead}"crypto_cipher: aes256" and ` +
        '"crypto_hash: sha256" into "totem" on every node, or "crypto_cipher: none" if the network between them is trusted.',
    );
    return;
  }
  if (transport === 'knet') return;
  const plain = [
    ['crypto_cipher', 'none'],
    ['crypto_hash', 'none'],
    ['secauth', 'off'],
  ] as const;
  for (const [key, off] of plain) {
    const value = section[key];
    if (value === undefined || value === off) continue;
    problems.error(
      'COTERIE_E_CONFIG_CRYPTO_UNSUPPORTED',
      totem.lines.get(`/${key}`) ?? 0,
      `totem.${key} is ${shown(String(value))}, but transport ${transport} cannot protect packets. On every node, write "transport: knet", or "${key}: ${off}" if the network is trusted.`,
    );
  }
}

/**
 * What the transport is told; undefined while the local node is not known. Reports what corosync's
 * totem_config_validate refuses.
 */
export function transportSettings(
  totem: Interpreted,
  transport: string,
  nodes: readonly ListedNode[],
  local: NodeSettings | undefined,
  host: Host,
  timing: TotemTiming,
  problems: Problems,
): TotemTransportSettings | undefined {
  const section = totem.value as TotemSection;
  const ipVersion = ipVersionOf(section.ip_version, transport);
  const links = linksOfAll(nodes);
  checkNodeLinks(nodes, transport, ipVersion, problems);
  checkInterfaces(totem, transport, problems);
  if (transport === 'knet') checkKnet(totem, links, problems);
  reportIgnored(totem, transport, problems);
  const netmtu = checkedNetmtu(totem, transport, problems);
  const ipDscp = classOfService(totem, problems);
  if (local === undefined) return undefined;
  const family = ownFamily(local.address, host, ipVersion);
  if (transport === 'udp') checkGroup(totem, local, family, problems);
  return {
    clusterName: section.cluster_name ?? '',
    ipVersion,
    netmtu,
    ipDscp,
    blockUnlistedIps: section.block_unlisted_ips !== 'no',
    windowSize: timing.window_size,
    downcheck: timing.downcheck,
    interface: linkInterface(section, local, family),
    ...(transport === 'knet' ? { knet: knetSettings(section, links, timing.token) } : {}),
  };
}

/** Settings that are for knet only, where the transport is another. */
function reportIgnored(totem: Interpreted, transport: string, problems: Problems): void {
  if (transport === 'knet') return;
  for (const [pointer, line] of totem.lines) {
    const key = pointer.slice(pointer.lastIndexOf('/') + 1);
    if (!knetKeys.has(key) && !['keyfile', 'key'].includes(key)) continue;
    problems.warning(
      'COTERIE_W_CONFIG_IGNORED',
      line,
      `"${key}" has no effect: it is for transport knet only.`,
    );
  }
}
