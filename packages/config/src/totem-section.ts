import type { Encryption, TotemTransportSettings } from '@coterie/contract';
import type { TransportCapabilities } from '@coterie/contract/manifest';
import type { AUTO } from './netmtu.js';

/** The section `totem` after the check by its schema, as far as it concerns transports. */
export interface TotemSection {
  readonly cluster_name?: string;
  readonly ip_version?: TotemTransportSettings['ipVersion'];
  readonly crypto_cipher?: Encryption['cipher'] | `aes-${128 | 192 | 256}-cbc`;
  readonly crypto_hash?: Encryption['hash'];
  readonly secauth?: string;
  readonly keyfile?: string;
  readonly key?: string;
  readonly netmtu?: number | typeof AUTO;
  readonly block_unlisted_ips?: string;
  readonly quarantine?: string;
  readonly goodbye_delay?: number;
  readonly interface?: readonly InterfaceSection[];
}

export interface InterfaceSection {
  readonly linknumber?: number;
  readonly ringnumber?: string;
  readonly bindnetaddr?: string;
  readonly mcastaddr?: string;
  readonly broadcast?: string;
  readonly mcastport?: number;
  readonly ttl?: number;
}

/** The settings of a link. If several sections have its number, the last one with a setting counts. */
export function linkSection(totem: TotemSection, link: number): InterfaceSection {
  const sections = (totem.interface ?? []).filter(({ linknumber = 0 }) => linknumber === link);
  return Object.assign({}, ...sections) as InterfaceSection;
}

/** DEFAULT_PORT of totemconfig.c. */
const DEFAULT_PORT = 5405;

/** The UDP port of a link. */
export function linkPort(totem: TotemSection, link: number): number {
  return linkSection(totem, link).mcastport || DEFAULT_PORT + link;
}

/**
 * Returns whether the section creates a link in corosync. One without settings does not, and multicast needs an
 * address.
 */
export function makesLink(section: InterfaceSection, { multicast }: TransportCapabilities = {}): boolean {
  if (multicast) return section.bindnetaddr !== undefined;
  return Object.keys(section).some((key) => key !== 'linknumber' && key !== 'ringnumber');
}
