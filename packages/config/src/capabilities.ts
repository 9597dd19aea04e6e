import type { DeclaredSettings, TotemTransportSettings } from '@coterie/contract';
import type { TransportCapabilities, TransportKeys } from '@coterie/contract/manifest';
import { DEFAULT_TRANSPORT, undeclared } from './compatibility.js';
import type { LoadInput } from './configuration.js';
import { valueOf, type Section } from './corosync-conf.js';
import { cryptoOf, needsKey } from './crypto.js';
import { linkPort, linkSection, type TotemSection } from './totem-section.js';

// A fork of the knet transport may support `cipher`, `secondaryKey` and `learnsMembers` without declaring them. A
// transport therefore counts as such a fork if it declares `encryption`, and either all of knet's settings in `totem`
// or the same default `netmtu` as knet.

/** The transport that a file selects, installed or not. */
export interface ChosenTransport extends TransportCapabilities {
  readonly name: string;
  readonly links: number;
}

/** @param totem the sections of this name */
export function chosenTransport(
  totem: readonly Section[],
  declarations: Pick<LoadInput, 'capabilities'>,
): ChosenTransport {
  return transportNamed(valueOf(totem, 'transport') ?? DEFAULT_TRANSPORT, declarations);
}

export function transportNamed(
  name: string,
  { capabilities }: Pick<LoadInput, 'capabilities'>,
): ChosenTransport {
  const declared = capabilities?.get(name) ?? undeclared.get(name) ?? {};
  return { name, links: 1, ...declared };
}

/** The name of the encryption in use. Undefined if `crypto_cipher` and `crypto_hash` describe it. */
export function ownCipher(
  { cipher, encryption }: TransportCapabilities,
  section: TotemSection,
): string | undefined {
  if (cipher === 'configured') return undefined;
  if (!encryption) return cipher;
  return needsKey(cryptoOf(section)) ? (cipher ?? 'unknown cipher') : undefined;
}

/** The settings that a transport gets because of its capabilities. */
export function settingsByCapabilities(
  transport: TransportCapabilities,
  section: TotemSection,
  links: readonly number[],
  token: number,
): Pick<TotemTransportSettings, 'declared' | 'encryption'> {
  const declares =
    (transport.links ?? 1) > 1 || transport.encryption || transport.totem || transport.interface;
  return {
    ...(transport.encryption && { encryption: cryptoOf(section) }),
    ...(declares && { declared: declaredSettings(transport, section, links, token) }),
  };
}

export function declaredSettings(
  keys: Pick<TransportCapabilities, 'totem' | 'interface'>,
  section: TotemSection,
  links: readonly number[],
  token: number,
): DeclaredSettings {
  return {
    totem: valuesOf(keys.totem, section),
    links: links.map((link) => ({
      link,
      port: linkPort(section, link),
      interface: valuesOf(keys.interface, linkSection(section, link)),
    })),
    token,
  };
}

function valuesOf(keys: TransportKeys | undefined, section: object): Record<string, unknown> {
  const written = new Map<string, unknown>(Object.entries(section));
  return Object.fromEntries(
    Object.entries(keys ?? {}).map(([key, schema]) => {
      const given = written.get(key);
      const isDefault = given === undefined || (given === 0 && schema['x-zero-is-default']);
      return [key, isDefault ? schema.default : given];
    }),
  );
}
