import { value } from '@coterie/sdk';
import type { Configuration } from './configuration.js';
import { cryptoOf } from './crypto.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import type { TotemSection } from './totem-section.js';

/** The value of `totem.netmtu` that leaves the choice to the transport. */
export const AUTO = 'auto';

/** With fewer bytes than these a packet has no room for messages after its headers. */
export const LEAST_NETMTU = 256;
/** The largest datagram of UDP over IPv4, in bytes. */
export const LARGEST_NETMTU = 65_507;
/** The largest frame of corosync, and its default (KNET_MAX_PACKET_SIZE of libknet). */
export const LARGEST_KNET_FRAME = 65_536;

/** UDP_NETMTU of totemconfig.c, bytes. */
const UDP_DEFAULT = 1500;

/**
 * The kernel can send up to 65,473 bytes of packets in one call, with IPv6. At an MTU of 1,500 a frame of that size
 * takes 46 packets. Each packet has a header of 14 bytes and, if it is encrypted, an IV of 16, padding of up to 16
 * and a digest.
 */
const ONE_SEND = 65_473;
const PACKETS = 46;
const HEADER = 14;
const CIPHER = 32;
const digests = { none: 0, md5: 16, sha1: 20, sha256: 32, sha384: 48, sha512: 64 } as const;

/**
 * The largest frame that leaves in one call. corosync's default of 65,536 takes two calls, and half as much time
 * again.
 */
function knetDefault(section: TotemSection): number {
  const { cipher, hash } = cryptoOf(section);
  return ONE_SEND - PACKETS * (HEADER + (cipher === 'none' ? 0 : CIPHER) + digests[hash]);
}

/** The value in the file, or the default. `auto` is replaced later. */
export function checkedNetmtu(totem: Interpreted, transport: string, problems: Problems): number {
  const section = totem.value as TotemSection;
  const fallback = transport === 'knet' ? knetDefault(section) : UDP_DEFAULT;
  const largest = transport === 'knet' ? LARGEST_KNET_FRAME : LARGEST_NETMTU;
  const wanted = section.netmtu === AUTO ? fallback : section.netmtu || fallback;
  const netmtu = Math.min(Math.max(wanted, LEAST_NETMTU), largest);
  if (netmtu !== wanted) {
    problems.warning(
      'COTERIE_W_CONFIG_VALUE',
      totem.lines.get('/netmtu') ?? 0,
      `totem.netmtu is ${wanted}, which counts as ${netmtu}; it must be in the range ${LEAST_NETMTU}..${largest}, or 0 for ${fallback}.`,
    );
  }
  return netmtu;
}

/** True: the file leaves the choice to the transport. */
export function isNetmtuAutomatic({ section }: Pick<Configuration, 'section'>): boolean {
  return section('totem').netmtu === AUTO;
}

/** @param netmtu the number of bytes that the transport has found */
export function withNetmtu(configuration: Configuration, netmtu: number): Configuration {
  return {
    ...configuration,
    totem: { ...configuration.totem, netmtu },
    transportSettings: { ...configuration.transportSettings, netmtu },
    keys: new Map(configuration.keys).set('totem.netmtu', value.u32(netmtu)),
  };
}

/** Gives a new configuration the value that was found for the one in force. */
export function keepNetmtu(old: Configuration, next: Configuration): Configuration {
  const both = isNetmtuAutomatic(old) && isNetmtuAutomatic(next);
  return both ? withNetmtu(next, old.totem.netmtu) : next;
}
