import type { KnetSettings } from '@coterie/sdk';
import { cryptoOf } from './crypto.js';
import type { Interpreted } from './interpret.js';
import { knetLinks } from './knet-links.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import { makesLink, type TotemSection } from './totem-section.js';

/** KNET_PMTUD_INTERVAL of totemconfig.c, seconds. */
const MTU_INTERVAL = 30;
/** KNET_COMPRESS_THRESHOLD of libknet, bytes. */
const COMPRESSION_THRESHOLD = 100;

/**
 * The settings of transport knet for its links, encryption and compression.
 * @param links numbers of the links that the nodes have
 * @param token the effective token timeout in milliseconds
 */
export function knetSettings(totem: TotemSection, links: readonly number[], token: number): KnetSettings {
  return {
    linkMode: totem.link_mode ?? 'passive',
    links: knetLinks(totem, links, token),
    ...cryptoOf(totem),
    mtu: totem.knet_mtu ?? 0,
    mtuInterval: 1000 * (totem.knet_pmtud_interval || MTU_INTERVAL),
    compression: {
      model: totem.knet_compression_model === 'zlib' ? 'zlib' : 'none',
      threshold: totem.knet_compression_threshold || COMPRESSION_THRESHOLD,
      level: totem.knet_compression_level ?? 0,
    },
  };
}

/** Checks these settings for errors that corosync refuses, and for features that only its own library has. */
export function checkKnet(totem: Interpreted, links: readonly number[], problems: Problems): void {
  const section = totem.value as TotemSection;
  const { cipher, hash } = cryptoOf(section);
  if (cipher !== 'none' && hash === 'none') {
    const line = ['crypto_hash', 'crypto_cipher', 'secauth'].map((key) => totem.lines.get(`/${key}`));
    problems.error(
      'COTERIE_E_CONFIG_CRYPTO_HASH',
      line.find((each) => each !== undefined) ?? 0,
      `with crypto_cipher ${cipher}, "crypto_hash" must not be none: write sha256.`,
    );
  }
  const model = section.knet_compression_model ?? 'none';
  if (model !== 'none' && model !== 'zlib') {
    problems.error(
      'COTERIE_E_CONFIG_UNSUPPORTED',
      totem.lines.get('/knet_compression_model') ?? 0,
      `Coterie does not support knet_compression_model ${shown(model)}. Write zlib or none on every node.`,
    );
  }
  (section.interface ?? []).forEach((link, index) => {
    const lineOf = (key: string): number => totem.lines.get(`/interface/${index}${key}`) ?? 0;
    if (link.knet_transport === 'sctp') {
      problems.error(
        'COTERIE_E_CONFIG_UNSUPPORTED',
        lineOf('/knet_transport'),
        'Coterie does not support knet_transport sctp. Write udp on every node.',
      );
    }
    const { linknumber = 0 } = link;
    if (links.length === 0 || linknumber > 7 || links.includes(linknumber)) return;
    const message = `there is no link ${linknumber}: no node has a ring${linknumber}_addr.`;
    if (makesLink(link, 'knet')) problems.error('COTERIE_E_CONFIG_LINKS', lineOf(''), message);
    else problems.warning('COTERIE_W_CONFIG_IGNORED', lineOf(''), message);
  });
}
