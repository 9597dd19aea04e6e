import type { KnetSettings, TotemTransportSettings } from '@coterie/sdk';
import type { AUTO } from './netmtu.js';

/** The section `totem` after the check by its schema, as far as it concerns transports. */
export interface TotemSection {
  readonly cluster_name?: string;
  readonly transport?: string;
  readonly ip_version?: TotemTransportSettings['ipVersion'];
  readonly crypto_cipher?: KnetSettings['cipher'] | `aes-${128 | 192 | 256}-cbc`;
  readonly crypto_hash?: KnetSettings['hash'];
  readonly secauth?: string;
  readonly keyfile?: string;
  readonly key?: string;
  readonly netmtu?: number | typeof AUTO;
  readonly block_unlisted_ips?: string;
  readonly link_mode?: KnetSettings['linkMode'];
  readonly knet_mtu?: number;
  readonly knet_pmtud_interval?: number;
  readonly knet_compression_model?: string;
  readonly knet_compression_threshold?: number;
  readonly knet_compression_level?: number;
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
  readonly knet_link_priority?: number;
  readonly knet_ping_interval?: number;
  readonly knet_ping_timeout?: number;
  readonly knet_ping_precision?: number;
  readonly knet_pong_count?: number;
  readonly knet_transport?: string;
}

/** The settings of a link. If several sections have its number, the last one with a setting counts. */
export function linkSection(totem: TotemSection, link: number): InterfaceSection {
  const sections = (totem.interface ?? []).filter(({ linknumber = 0 }) => linknumber === link);
  return Object.assign({}, ...sections) as InterfaceSection;
}

/** True: the section creates a link in corosync. One without settings does not, and udp needs an address. */
export function makesLink(section: InterfaceSection, transport: string): boolean {
  if (transport === 'udp') return section.bindnetaddr !== undefined;
  return Object.keys(section).some((key) => key !== 'linknumber' && key !== 'ringnumber');
}
