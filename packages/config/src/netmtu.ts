import { value } from '@coterie/contract';
import type { TransportCapabilities } from '@coterie/contract/manifest';
import type { Configuration } from './configuration.js';
import { cryptoOf } from './crypto.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import type { TotemSection } from './totem-section.js';

/** The value of `totem.netmtu` that leaves the choice to the transport. */
export const AUTO = 'auto';

/** In bytes. A smaller packet has no room for messages, a larger one is no UDP datagram; the default is corosync's. */
const USUAL = { min: 256, max: 65_507, default: 1500 };

/** The values of `totem.netmtu` that a transport can carry. */
export function netmtuRange({ netmtu }: TransportCapabilities): { min: number; max: number } {
  return { ...USUAL, ...netmtu };
}

/** The value in the file, or the default. `auto` is replaced later. */
export function checkedNetmtu(
  totem: Interpreted,
  transport: TransportCapabilities,
  problems: Problems,
): number {
  const section = totem.value as TotemSection;
  const { min, max } = netmtuRange(transport);
  const clamped = (bytes: number): number => Math.min(Math.max(bytes, min), max);
  const { default: plain = USUAL.default, overhead = {} } = transport.netmtu ?? {};
  const { cipher, hash } = cryptoOf(section);
  const fallback = clamped(plain - (overhead[cipher] ?? 0) - (overhead[hash] ?? 0));
  const wanted = section.netmtu === AUTO ? fallback : section.netmtu || fallback;
  const netmtu = clamped(wanted);
  if (netmtu !== wanted) {
    problems.warning(
      'COTERIE_W_CONFIG_VALUE',
      totem.lines.get('/netmtu') ?? 0,
      `totem.netmtu is ${wanted}, which counts as ${netmtu}; it must be in the range ${min}..${max}, or 0 for ${fallback}.`,
    );
  }
  return netmtu;
}

/** Returns whether the file leaves the choice to the transport. */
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
