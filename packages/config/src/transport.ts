import type { TotemTransportSettings } from '@coterie/contract';
import type { TransportKeys } from '@coterie/contract/manifest';
import { ownCipher, settingsByCapabilities, type ChosenTransport } from './capabilities.js';
import { corosyncKeys, DEFAULT_TRANSPORT } from './compatibility.js';
import type { Host, NodeSettings } from './configuration.js';
import { cryptoOf, needsKey } from './crypto.js';
import { didYouMean } from './did-you-mean.js';
import { classOfService } from './dscp.js';
import { ipVersionOf, ownFamily } from './host-names.js';
import { checkInterfaces } from './interfaces.js';
import type { Interpreted } from './interpret.js';
import { checkGroup, linkInterface } from './multicast.js';
import { checkedNetmtu } from './netmtu.js';
import { checkNodeLinks, linksOfAll } from './node-links.js';
import type { ListedNode } from './nodes.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import { shortestToken, type TotemTiming } from './totem-timing.js';
import type { TotemSection } from './totem-section.js';

/** Returns whether a plugin provides the transport, and reports it if none does. */
export function checkInstalled(
  totem: Interpreted,
  { name }: ChosenTransport,
  transports: readonly string[],
  problems: Problems,
): boolean {
  if (transports.includes(name)) return true;
  const known = `(installed: ${transports.join(', ') || 'none'})`;
  const what = totem.lines.has('/transport') ? 'totem.transport is' : 'totem has no "transport", so it is';
  problems.error(
    'COTERIE_E_CONFIG_TRANSPORT',
    totem.lines.get('/transport') ?? totem.lines.get('') ?? 0,
    name === DEFAULT_TRANSPORT
      ? `${what} ${name}, but no installed plugin provides that ${known}. Install @coterie/transport-${name}, or write "transport: udpu" into "totem" on every node.`
      : `no installed plugin provides the transport ${shown(name)} ${known}.${didYouMean(name, transports)}`,
  );
  return false;
}

/** Checks the settings for encryption. Where there is none, and nobody has asked for that, there is a warning. */
export function checkCrypto(totem: Interpreted, transport: ChosenTransport, problems: Problems): void {
  const section = totem.value as TotemSection;
  const crypto = cryptoOf(section);
  if (!needsKey(crypto)) {
    if (section.crypto_cipher !== undefined || ownCipher(transport, section) !== undefined) return;
    const instead = transport.encryption ? '' : `"transport: ${DEFAULT_TRANSPORT}", `;
    problems.warning(
      'COTERIE_W_CONFIG_PLAINTEXT',
      totem.lines.get('') ?? 0,
      `the nodes send their packets unencrypted. Write ${instead}"crypto_cipher: aes256" and ` +
        '"crypto_hash: sha256" into "totem" on every node, or "crypto_cipher: none" if the network between them is trusted.',
    );
    return;
  }
  if (transport.encryption) {
    if (crypto.hash !== 'none') return;
    const lines = ['crypto_hash', 'crypto_cipher', 'secauth'].map((key) => totem.lines.get(`/${key}`));
    problems.error(
      'COTERIE_E_CONFIG_CRYPTO_HASH',
      lines.find((line) => line !== undefined) ?? 0,
      `with crypto_cipher ${crypto.cipher}, "crypto_hash" must not be none: write sha256.`,
    );
    return;
  }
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
      `totem.${key} is ${shown(String(value))}, but transport ${transport.name} cannot encrypt or authenticate packets. On every node, write "transport: ${DEFAULT_TRANSPORT}", or "${key}: ${off}" if the network is trusted.`,
    );
  }
}

/**
 * What the transport is told; undefined while the local node is not known. Reports what corosync's
 * totem_config_validate refuses.
 */
export function transportSettings(
  totem: Interpreted,
  transport: ChosenTransport,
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
  checkInterfaces(totem, transport, links, problems);
  checkSupported(totem, transport, problems);
  reportIgnored(totem, transport, problems);
  const netmtu = checkedNetmtu(totem, transport, problems);
  const ipDscp = classOfService(totem, problems);
  if (local === undefined) return undefined;
  const family = ownFamily(local.address, host, ipVersion);
  if (transport.multicast) checkGroup(totem, transport.name, local, family, problems);
  return {
    clusterName: section.cluster_name ?? '',
    ipVersion,
    netmtu,
    ipDscp,
    ...(section.goodbye_delay ? { goodbyeDelay: section.goodbye_delay } : {}),
    ...(section.quarantine === 'yes' && { quarantine: true }),
    blockUnlistedIps: section.block_unlisted_ips !== 'no',
    windowSize: timing.window_size,
    downcheck: timing.downcheck,
    interface: linkInterface(section, local, family),
    ...settingsByCapabilities(transport, section, links, shortestToken(timing)),
  };
}

/** Reports values of the transport's own keys that it does not implement. */
function checkSupported(totem: Interpreted, transport: ChosenTransport, problems: Problems): void {
  const check = (keys: TransportKeys | undefined, section: object, pointer: string): void => {
    for (const [key, given] of Object.entries(section)) {
      const { 'x-supported': supported, enum: valid } = keys?.[key] ?? {};
      // What the schema has refused is not judged again.
      if (!supported || supported.includes(given) || (Array.isArray(valid) && !valid.includes(given)))
        continue;
      problems.error(
        'COTERIE_E_CONFIG_UNSUPPORTED',
        totem.lines.get(`${pointer}/${key}`) ?? 0,
        `transport ${transport.name} does not support ${key} ${shown(String(given))}. Write ${supported.join(' or ')} on every node.`,
      );
    }
  };
  const section = totem.value as TotemSection;
  check(transport.totem, section, '');
  section.interface?.forEach((link, index) => check(transport.interface, link, `/interface/${index}`));
}

/** Reports settings of corosync that this transport does not read. */
function reportIgnored(totem: Interpreted, transport: ChosenTransport, problems: Problems): void {
  const known = new Set(['keyfile', 'key', ...Object.values(corosyncKeys).flatMap(Object.keys)]);
  const read = new Set([
    ...(transport.encryption ? ['keyfile', 'key'] : []),
    ...Object.keys({ ...transport.totem, ...transport.interface }),
  ]);
  for (const [pointer, line] of totem.lines) {
    const key = pointer.slice(pointer.lastIndexOf('/') + 1);
    if (!known.has(key) || read.has(key)) continue;
    problems.warning(
      'COTERIE_W_CONFIG_IGNORED',
      line,
      `"${key}" has no effect with transport ${transport.name}.`,
    );
  }
}
